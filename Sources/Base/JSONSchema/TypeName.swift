/// How a data type is referred to: `customer` for its latest version, or `customer@3`.
package struct TypeName: Hashable, Sendable, CustomStringConvertible {
    package static let fileSuffix = ".schema.json"
    /// For messages.
    package static let form = "1 to 128 letters, digits, '.', '-' and '_', the first a letter"
    /// The prefix by which clients recognise the server's warning about an undeployed type.
    package static let warningStart = "warning: The data type"

    package let name: String
    package var version: Int32?

    package init?(_ text: String) {
        let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        let isPlain = parts[0].allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        guard isPlain, parts[0].first?.isLetter == true, parts[0].utf8.count <= 128 else { return nil }
        self.name = String(parts[0])
        guard parts.count == 2 else { return }
        guard let version = Int32(parts[1]), version > 0, parts[1].first != "+" else { return nil }
        self.version = version
    }

    /// The type that a file declares.
    package init?(fileName: String) {
        guard fileName.hasSuffix(Self.fileSuffix), !fileName.contains("@") else { return nil }
        self.init(String(fileName.dropLast(Self.fileSuffix.count)))
    }

    /// The error message for a type that is not found.
    package static func absence(of text: String) -> String {
        guard let name = TypeName(text) else {
            return "'\(text.clipped())' is not the name of a data type. Write it like 'customer' or 'customer@3'"
        }
        let advice = name.version == nil ? "Deploy \(name.fileName)" : "Name a version that exists"
        return "The data type '\(name)' is not deployed. \(advice), or correct the name"
    }

    package var fileName: String { self.name + Self.fileSuffix }
    package var description: String { self.name + (self.version.map { "@\($0)" } ?? "") }

    package func at(_ version: Int32?) -> TypeName {
        var other = self
        other.version = version
        return other
    }
}
