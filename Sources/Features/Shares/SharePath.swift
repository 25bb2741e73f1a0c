import HTTPAPI

/// A path in the tree of shared files. The first name is a collection, as `COLLECTION` or `COLLECTION@TENANT`.
package struct SharePath: Sendable, CustomStringConvertible {
    package static let root = SharePath(checked: [])
    /// As on common file systems.
    package static let nameBytes = 255

    package let names: [String]

    init(checked names: [String]) { self.names = names }

    package init(_ names: [String]) throws(ShareError) {
        if let name = names.first(where: { !Self.isValid($0) }) {
            throw ShareError(
                .invalid,
                "\(Problem.quoted(name)) is not a valid name. Use 1 to \(Self.nameBytes) bytes without slashes and "
                    + "control characters, other than '.' and '..'"
            )
        }
        self.names = names
    }

    /// Follows a path that is absolute or relative to this one, with `.` and `..`. It never leaves the root.
    package func resolving(_ text: String) throws(ShareError) -> SharePath {
        var names = text.utf8.first == UInt8(ascii: "/") ? [] : self.names
        for name in Self.names(in: text) where name != "." {
            if name == ".." { _ = names.popLast() } else { names.append(name) }
        }
        return try SharePath(names)
    }

    package var isRoot: Bool { names.isEmpty }
    /// Empty for the root.
    package var name: String { names.last ?? "" }
    /// The root is its own parent.
    package var parent: SharePath { SharePath(checked: Array(names.dropLast())) }
    /// `/`, or `/collection/folder/file`.
    package var description: String { "/" + names.joined(separator: "/") }

    var quoted: String { "'\(description)'" }

    func appending(_ name: String) -> SharePath { SharePath(checked: names + [name]) }

    /// By bytes: a slash before a combining mark is no character of its own.
    static func names(in text: String) -> [String] {
        text.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
    }

    static func isValid(_ name: String) -> Bool {
        (1...nameBytes).contains(name.utf8.count) && name != "." && name != ".."
            && name.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F && $0 != UInt8(ascii: "/") }
    }
}
