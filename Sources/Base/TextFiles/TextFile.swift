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

    /// Converts UTF-16, as Windows PowerShell writes it. Single-byte encodings cannot be told apart, and are refused.
    package static func utf8(_ bytes: [UInt8], named name: String) throws(Failure) -> [UInt8] {
        if let isBigEndian = byteOrder(of: bytes) {
            let units = stride(from: 0, to: bytes.count - 1, by: 2).map {
                let unit = UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1])
                return isBigEndian ? unit : unit.byteSwapped
            }
            guard bytes.count.isMultiple(of: 2),
                let text = String(validating: units.dropFirst(units.first == 0xFEFF ? 1 : 0), as: UTF16.self)
            else { throw Failure(description: "\(name) begins as UTF-16, but is damaged. Save it as UTF-8") }
            return Array(text.utf8)
        }
        guard String(validating: bytes, as: UTF8.self) == nil else { return bytes }
        let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let line = (lines.firstIndex { String(validating: $0, as: UTF8.self) == nil } ?? 0) + 1
        throw Failure(
            description:
                "Line \(line) of \(name) is not UTF-8, and may be in a Windows encoding. Save the file as UTF-8"
        )
    }

    /// Whether UTF-16 is big-endian; nil for other encodings. Without a byte order mark, these files begin with ASCII.
    private static func byteOrder(of bytes: [UInt8]) -> Bool? {
        guard bytes.count >= 2 else { return nil }
        switch (bytes[0], bytes[1]) {
        case (0xFE, 0xFF), (0, 1..<0x80): return true
        case (0xFF, 0xFE), (1..<0x80, 0): return false
        default: return nil
        }
    }
}
