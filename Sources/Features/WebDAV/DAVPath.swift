import Basics
import HTTPAPI
import Shares

/// Between URLs and paths of the share.
enum DAVPath {
    static let prefix = "/dav"

    /// - Parameter text: the path of a URL, after the prefix.
    static func parse(_ text: Substring) throws -> SharePath {
        guard !text.utf8.contains(UInt8(ascii: "#")) else {
            throw ShareError(.invalid, "The URL has a fragment. Write '#' in a name as %23")
        }
        return try SharePath(text.utf8.split(separator: UInt8(ascii: "/")).map(decode))
    }

    /// Reads a URL or an absolute path in a header. The host is not compared: a proxy may have changed it.
    ///
    /// - Returns: nil if it leads outside of the share.
    static func parse(reference: String, below basePath: String) throws -> SharePath? {
        let prefix = basePath + Self.prefix
        var path = reference[...].utf8.prefix { $0 != UInt8(ascii: "?") }
        if let scheme = ["http://", "https://"].first(where: reference.lowercased().hasPrefix) {
            path = path.dropFirst(scheme.count).drop { $0 != UInt8(ascii: "/") }
        }
        let rest = path.dropFirst(prefix.count)
        guard path.starts(with: prefix.utf8), rest.isEmpty || rest.first == UInt8(ascii: "/") else { return nil }
        return try parse(Substring(rest))
    }

    /// Needs no escaping in XML or in a header.
    static func href(_ names: [String], isFolder: Bool, below basePath: String) -> String {
        names.reduce(basePath + prefix) { $0 + "/" + $1.percentEncoded } + (isFolder ? "/" : "")
    }

    /// Bytes that are not UTF-8 would all become the same replacement character, and so different files one.
    private static func decode(_ part: Substring.UTF8View) throws -> String {
        let name = PercentEncoding.decode(part)
        guard !name.unicodeScalars.contains("\u{FFFD}") else {
            throw ShareError(.invalid, "The name \(Problem.quoted(name)) is not UTF-8. Set the client to use UTF-8")
        }
        return name
    }
}
