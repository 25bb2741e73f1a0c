import CLDAP
import Glibc
import Hashing

/// Why the directory gave no answer about a user.
package struct DirectoryFailure: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// One connection to an LDAP server. Every call blocks.
final class DirectoryConnection {
    struct Entry {
        let name: String
        var values: [String: [String]] = [:]

        /// A server may list several values in any order.
        subscript(attribute: String) -> String? { values[attribute]?.min() }
    }

    private static let timeoutSeconds: Int32 = 5

    private var handle: OpaquePointer?

    init(_ url: String, authorityFile: String?, startsTLS: Bool) throws(DirectoryFailure) {
        guard cldap_load() else { throw DirectoryFailure(Directory.missingLibrary) }
        let isSecure = url.hasPrefix("ldaps:")
        let server = url.split(separator: "/")[1]
        let port = isSecure && server.firstMatch(of: /:[0-9]+$/) == nil ? ":636" : ""
        let code = cldap_open(&handle, "ldap://\(server)\(port)", authorityFile, Self.timeoutSeconds)
        try check(code, "cannot set up TLS")
        try check(
            cldap_connect(handle, isSecure ? CLDAP_TLS : startsTLS ? CLDAP_START_TLS : CLDAP_PLAIN),
            "cannot connect"
        )
    }

    deinit { cldap_close(handle) }

    /// - Returns: false if the credentials are wrong.
    func bind(as name: String, password: [UInt8]) throws(DirectoryFailure) -> Bool {
        // Servers accept an empty password as an anonymous login (RFC 4513, section 5.1.2).
        guard password.isEmpty == name.isEmpty else { return false }
        let code = cldap_bind(handle, name, password, password.count)
        if code == CLDAP_INVALID_CREDENTIALS { return false }
        try check(code, "cannot log in")
        return true
    }

    /// - Throws: also if there are more than `limit` entries.
    func search(_ base: String, filter: String, attributes: [String], limit: Int) throws(DirectoryFailure) -> [Entry] {
        var names = attributes.map { strdup($0) } + [nil]
        defer { for name in names { free(name) } }
        var entries: [Entry] = []
        let code = withUnsafeMutablePointer(to: &entries) {
            cldap_search(handle, base, filter, &names, Int32(limit), receive, $0)
        }
        try check(code, "cannot search '\(base)'")
        return entries
    }

    /// A value that stays text in a filter (RFC 4515, section 3).
    static func escaped(_ value: String) -> String { value.utf8.map { "\\" + Digest.hexadecimal([$0]) }.joined() }

    private func check(_ code: Int32, _ action: String) throws(DirectoryFailure) {
        guard code != CLDAP_SUCCESS else { return }
        var text = [CChar](repeating: 0, count: 400)
        cldap_describe(handle, code, &text, 400)
        let reason = String(decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        throw DirectoryFailure("\(action): \(reason)")
    }
}

private func receive(
    context: UnsafeMutableRawPointer?,
    attribute: UnsafePointer<CChar>?,
    value: UnsafeRawPointer?,
    length: Int
) {
    guard let entries = context?.assumingMemoryBound(to: [DirectoryConnection.Entry].self), let attribute else {
        return
    }
    let text = String(decoding: UnsafeRawBufferPointer(start: value, count: length), as: UTF8.self)
    let name = String(cString: attribute)
    guard name != "dn" else { return entries.pointee.append(.init(name: text)) }
    let last = entries.pointee.count - 1
    entries.pointee[last].values[name, default: []].append(text)
}
