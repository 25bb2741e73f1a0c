import CLDAP
import Foundation

/// A user as the directory has them.
package struct DirectoryUser: Sendable {
    /// The directory's spelling, whatever was typed.
    package let name: String
    package let displayName: String?
    package let email: String?
    /// Nested ones included, by their distinguished names.
    package let groups: [String: String]
}

/// Finds users and their groups in LDAP or Active Directory. Every call blocks.
package struct Directory: Sendable {
    package static let missingLibrary = "Directory login needs libldap. Install libldap-2.5-0 on this machine"
    package static let placeholder = "{user}"
    package static let standardUserFilter = "(|(uid={user})(sAMAccountName={user})(userPrincipalName={user}))"
    private static let groupLimit = 1_000
    private static let membersInFilter = 50

    /// Tried in turn.
    package var urls: [String]
    package var userBase: String
    package var groupBase: String?
    /// Who searches; nil for anonymous searches.
    package var account: (name: String, password: String)?
    package var userFilter = standardUserFilter
    /// The first one that a user has is their name.
    package var nameAttributes = ["sAMAccountName", "uid"]
    package var authorityFile: String?
    package var allowsPlainText = false

    package init(urls: [String], userBase: String) { (self.urls, self.userBase) = (urls, userBase) }

    package static var isLibraryInstalled: Bool { cldap_load() }

    /// Nil if there is no such user, or the password is wrong.
    func user(named typed: String, password: [UInt8]) throws(DirectoryFailure) -> DirectoryUser? {
        guard !password.isEmpty, (1...256).contains(typed.utf8.count) else { return nil }
        let connection = try connect()
        let found = try connection.search(
            userBase,
            filter: userFilter.replacing(Self.placeholder, with: DirectoryConnection.escaped(typed)),
            attributes: nameAttributes + ["displayName", "cn", "mail"],
            limit: Self.groupLimit
        )
        guard found.count == 1, let entry = found.first, try connection.bind(as: entry.name, password: password) else {
            return nil
        }
        guard let name = nameAttributes.compactMap({ entry[$0] }).first else {
            throw DirectoryFailure("'\(entry.name)' has no name. Check --ldap-name-attribute")
        }
        // Users often may not read groups.
        try logIn(connection)
        return DirectoryUser(
            name: name,
            displayName: entry["displayName"] ?? entry["cn"],
            email: entry["mail"],
            groups: try groups(of: entry.name, named: name, connection)
        )
    }

    /// Tries the account and the bases, without a user.
    package func check() throws(DirectoryFailure) {
        let connection = try connect()
        for base in [userBase, groupBase].compactMap({ $0 }) {
            _ = try connection.search(base, filter: "(!(objectClass=*))", attributes: ["cn"], limit: 1)
        }
    }

    private func connect() throws(DirectoryFailure) -> DirectoryConnection {
        var failures: [String] = []
        for url in urls {
            let isLocal = ["127.0.0.1", "localhost", "::1"].contains(URL(string: url)?.host) && authorityFile == nil
            do {
                let startsTLS = url.hasPrefix("ldap:") && !isLocal && !allowsPlainText
                let connection = try DirectoryConnection(url, authorityFile: authorityFile, startsTLS: startsTLS)
                try logIn(connection)
                return connection
            } catch {
                failures.append("\(url): \(error)")
            }
        }
        let advice = "Check the server, the account, and that --ldap-ca-file trusts a certificate with this host name"
        throw DirectoryFailure(failures.joined(separator: "; ") + ". " + advice)
    }

    private func logIn(_ connection: DirectoryConnection) throws(DirectoryFailure) {
        guard try connection.bind(as: account?.name ?? "", password: Array((account?.password ?? "").utf8)) else {
            throw DirectoryFailure("the password of --ldap-bind-dn was refused")
        }
    }

    /// Walks upwards from the user. Groups may contain each other in a circle.
    private func groups(of user: String, named name: String, _ connection: DirectoryConnection)
        throws(DirectoryFailure) -> [String: String]
    {
        guard let groupBase else { return [:] }
        func containing(_ member: String) -> String {
            ["member", "uniqueMember"].map { "(\($0)=\(DirectoryConnection.escaped(member)))" }.joined()
        }
        var groups: [String: String] = [:]
        var open = [containing(user) + "(memberUid=\(DirectoryConnection.escaped(name)))"]
        while !open.isEmpty {
            let filter = "(|\(open.prefix(Self.membersInFilter).joined()))"
            open = Array(open.dropFirst(Self.membersInFilter))
            for group in try connection.search(groupBase, filter: filter, attributes: ["cn"], limit: Self.groupLimit) {
                let isNew = groups.updateValue(group["cn"] ?? group.name, forKey: group.name) == nil
                if isNew { open.append(containing(group.name)) }
            }
            guard groups.count <= Self.groupLimit else {
                throw DirectoryFailure("'\(user)' is in over \(Self.groupLimit) groups. Narrow --ldap-group-base")
            }
        }
        return groups
    }
}
