import Basics
import CLDAP
import Glibc

/// Why the directory gave no answer about a user.
package struct DirectoryFailure: Error, CustomStringConvertible {
    enum Kind {
        case outage
        /// The subtree does not exist, or may not be searched.
        case base
        /// It concerns one user, and every server would say the same.
        case user
    }

    package let description: String
    let kind: Kind
    /// Whether the options are wrong, so that waiting would not help.
    let isRefusal: Bool

    init(_ description: String, kind: Kind = .outage, isRefusal: Bool = false) {
        self.isRefusal = isRefusal
        self.description = description
        self.kind = kind
    }
}

/// One connection to an LDAP server. Every call blocks.
final class DirectoryConnection {
    struct Entry {
        let name: String
        var values: [String: [[UInt8]]] = [:]

        /// A server may list several values in any order.
        subscript(attribute: String) -> String? {
            values[attribute]?.map { String(decoding: $0, as: UTF8.self) }.min()
        }
    }

    private static let timeoutSeconds: Int32 = 5
    /// timeLimitExceeded, busy, unavailable and other (RFC 4511, appendix A).
    private static let passingCodes: [Int32] = [3, 51, 52, 80]
    static let lockedAccount = "the account is locked"
    /// The codes in Active Directory's diagnostic message.
    private static let refusals = [
        "530": "not allowed at this time", "531": "not allowed from this machine", "532": "the password has expired",
        "773": "the password must be changed", "775": lockedAccount,
    ]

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
            "cannot connect",
            advice: "Check the server, and that --ldap-ca-file trusts a certificate with this host name"
        )
    }

    deinit { cldap_close(handle) }

    /// - Returns: why the credentials were refused; nil if they are right.
    func bind(as name: String, password: [UInt8]) throws(DirectoryFailure) -> String? {
        // Servers accept an empty password as an anonymous login (RFC 4513, section 5.1.2).
        guard password.isEmpty == name.isEmpty else { return "it is empty" }
        let code = cldap_bind(handle, name, password, password.count)
        if code == CLDAP_INVALID_CREDENTIALS {
            let reason = describe(code)
            return reason.firstMatch(of: /data ([0-9a-f]+)/).flatMap { Self.refusals[String($0.1)] } ?? reason
        }
        try check(code, "cannot log in")
        return nil
    }

    /// - Throws: also if there are more than `limit` entries.
    func search(_ base: String, filter: String, attributes: [String], limit: Int) throws(DirectoryFailure) -> [Entry] {
        var names = attributes.map { strdup($0) } + [nil]
        defer { for name in names { free(name) } }
        var entries: [Entry] = []
        let code = withUnsafeMutablePointer(to: &entries) {
            cldap_search(handle, base, filter, &names, Int32(limit), receive, $0)
        }
        let advice = code == CLDAP_BAD_FILTER ? "Correct --ldap-user-filter" : nil
        try check(code, "cannot search '\(base)'", advice: advice)
        return entries
    }

    /// A value that stays text in a filter (RFC 4515, section 3).
    static func escaped(_ value: String) -> String { value.utf8.map { "\\" + Digest.hexadecimal([$0]) }.joined() }

    private func check(_ code: Int32, _ action: String, advice: String? = nil) throws(DirectoryFailure) {
        guard code != CLDAP_SUCCESS else { return }
        let isOfBase = code == CLDAP_NO_SUCH_OBJECT || code == CLDAP_NO_ACCESS || code == CLDAP_REFERRAL
        // Positive codes come from the server.
        let isRefusal = code == CLDAP_BAD_FILTER || code > 0 && !Self.passingCodes.contains(code)
        let text = "\(action): \(describe(code))" + (advice.map { ". \($0)" } ?? "")
        throw DirectoryFailure(text, kind: isOfBase ? .base : .outage, isRefusal: isRefusal)
    }

    private func describe(_ code: Int32) -> String {
        var text = [CChar](repeating: 0, count: 400)
        cldap_describe(handle, code, &text, 400)
        return String(decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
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
    let bytes = Array(UnsafeRawBufferPointer(start: value, count: length))
    let name = String(cString: attribute)
    guard name != "dn" else { return entries.pointee.append(.init(name: String(decoding: bytes, as: UTF8.self))) }
    let last = entries.pointee.count - 1
    entries.pointee[last].values[name, default: []].append(bytes)
}
