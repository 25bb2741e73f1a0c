/// Converts JSON and YAML files to UTF-8, the only encoding that their parsers read. XML declares its own encoding.
package enum TextFile {
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    private static let resourceSuffixes = [".bundle.yaml", ".bundle.yml", ".service.yaml", ".schema.json", ".form"]

    /// A file that is to be deployed. Files of other kinds are returned as they are.
    package static func resource(_ bytes: [UInt8], named name: String) throws(Failure) -> [UInt8] {
        resourceSuffixes.contains(where: name.lowercased().hasSuffix) ? try utf8(bytes, named: name) : bytes
    }

    /// Without a byte order mark, the file must be UTF-8.
    package static func utf8(_ bytes: [UInt8], named name: String) throws(Failure) -> [UInt8] {
        // UTF-8 keeps its mark, so that deploying an unchanged file makes no new version.
        let mark = bytes.starts(with: TextDecoder.byteOrderMark) ? TextDecoder.byteOrderMark : []
        do {
            return try mark + TextDecoder.decode(bytes)
        } catch {
            guard case .invalid(let encoding, let line, _) = error else { throw Failure(description: "\(error)") }
            throw Failure(description: "Line \(line) of \(name) is not \(encoding). Save the file as UTF-8")
        }
    }
}
