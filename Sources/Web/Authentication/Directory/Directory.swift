import CLDAP
import Foundation
import Synchronization

/// A user as the directory has them.
package struct DirectoryUser: Sendable {
    /// The directory's spelling, whatever was typed.
    package let name: String
    /// The distinguished name.
    package let entry: String
    /// Nil in a directory that has none.
    let stableID: String?
    let displayName: String?
    let email: String?
    /// Nested ones included.
    package let groups: [DirectoryGroup]
}

enum DirectoryAnswer: Sendable {
    case user(DirectoryUser)
    /// With the reason, which is for administrators only.
    case refused(String, hasEntry: Bool = true)
}

/// Finds users and their groups in LDAP or Active Directory. Every call blocks.
package struct Directory: Sendable {
    /// The position of the server that has answered last.
    private final class Turn: Sendable { let first = Atomic(0) }

    package static let missingLibrary = "Directory login needs libldap. Install libldap-2.5-0 on this machine"
    package static let placeholder = "{user}"
    package static let standardUserFilter = "(|(uid={user})(sAMAccountName={user})(userPrincipalName={user}))"
    private static let matchLimit = 1_000
    /// Active Directory's `DOMAIN\name` of an entry.
    private static let qualifiedName = "msDS-PrincipalName"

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
    /// For how long an answer about a user counts. With the time for the next one, that stays below a minute.
    package var memory = Duration.seconds(50)
    private let turn = Turn()

    package init(urls: [String], userBase: String) { (self.urls, self.userBase) = (urls, userBase) }

    package static var isLibraryInstalled: Bool { cldap_load() }

    /// The user who types this name.
    ///
    /// - Parameter password: nil to check none.
    func user(typed: String, password: [UInt8]?, explains: Bool = false) throws(DirectoryFailure) -> DirectoryAnswer {
        guard password?.isEmpty != true else { return .refused("the password is empty", hasEntry: false) }
        guard (1...256).contains(typed.utf8.count) else {
            return .refused("the name is empty or too long", hasEntry: false)
        }
        return try ask { (connection) throws(DirectoryFailure) -> DirectoryAnswer in
            try answer(about: entries(typed: typed, connection), password: password, explains: explains, connection)
        }
    }

    /// A user who has logged in before, if the filter still admits them.
    ///
    /// - Parameter name: counts only without an id.
    func user(id: String?, name: String) throws(DirectoryFailure) -> DirectoryAnswer {
        let byName = "(|" + nameAttributes.map { "(\($0)=\(DirectoryConnection.escaped(name)))" }.joined() + ")"
        // What was typed is not known, and may have changed. The filter's other conditions must hold.
        let others = userFilter.replacing(/\([^()]*\{user\}[^()]*\)/, with: "(objectClass=*)")
        let filter = "(&\(id.map(DirectoryConnection.Entry.filter(forID:)) ?? byName)\(others))"
        return try ask { (connection) throws(DirectoryFailure) -> DirectoryAnswer in
            try answer(about: entries(filter, connection), password: nil, explains: false, connection)
        }
    }

    /// Tries one server with the account, the bases and the filter.
    func check(_ url: String) throws(DirectoryFailure) {
        let connection = try connect(to: url)
        for base in [userBase, groupBase].compactMap({ $0 }) {
            _ = try connection.search(base, filter: "(!(objectClass=*))", attributes: ["cn"], limit: 1)
        }
        _ = try entries(typed: "thalweg-doctor", connection)
    }

    /// Checks all servers at once, without blocking.
    ///
    /// - Returns: for each URL what is wrong, or nil.
    package func trial() async -> [(text: String, isRefusal: Bool)?] {
        let checks = urls.map { url in
            Task {
                await SlowWorkQueue("directory check", limit: 1).run { () -> (text: String, isRefusal: Bool)? in
                    do throws(DirectoryFailure) {
                        try check(url)
                        return nil
                    } catch {
                        return ("\(url): \(error)", error.isRefusal)
                    }
                } ?? nil
            }
        }
        var results: [(text: String, isRefusal: Bool)?] = []
        for check in checks { results.append(await check.value) }
        return results
    }

    /// Makes the next question go to this server first.
    func prefer(_ position: Int) { turn.first.store(position, ordering: .relaxed) }

    // MARK: Servers

    private func ask(_ question: (DirectoryConnection) throws(DirectoryFailure) -> DirectoryAnswer)
        throws(DirectoryFailure) -> DirectoryAnswer
    {
        let first = turn.first.load(ordering: .relaxed)
        var failures: [String] = []
        for position in urls.indices.map({ ($0 + first) % urls.count }) {
            do {
                let answer = try question(connect(to: urls[position]))
                if position != first { prefer(position) }
                return answer
            } catch {
                if error.kind == .user { throw error }
                failures.append("\(urls[position]): \(error)")
            }
        }
        throw DirectoryFailure(failures.joined(separator: "; "))
    }

    private func connect(to url: String) throws(DirectoryFailure) -> DirectoryConnection {
        let isLocal = ["127.0.0.1", "localhost", "::1"].contains(URL(string: url)?.host) && authorityFile == nil
        let startsTLS = url.hasPrefix("ldap:") && !isLocal && !allowsPlainText
        let connection = try DirectoryConnection(url, authorityFile: authorityFile, startsTLS: startsTLS)
        try logIn(connection)
        return connection
    }

    private func logIn(_ connection: DirectoryConnection) throws(DirectoryFailure) {
        if let refusal = try connection.bind(as: account?.name ?? "", password: Array((account?.password ?? "").utf8)) {
            // A locked account refuses the right password too, which must be possible to save.
            let isRefusal = refusal != DirectoryConnection.lockedAccount
            throw DirectoryFailure("the password of --ldap-bind-dn was refused: \(refusal)", isRefusal: isRefusal)
        }
    }

    // MARK: Users

    private func entries(_ filter: String, more: [String] = [], _ connection: DirectoryConnection)
        throws(DirectoryFailure) -> [DirectoryConnection.Entry]
    {
        let attributes = nameAttributes + DirectoryConnection.Entry.accountAttributes + more
        return try connection.search(userBase, filter: filter, attributes: attributes, limit: Self.matchLimit)
    }

    private func entries(typed: String, _ connection: DirectoryConnection) throws(DirectoryFailure)
        -> [DirectoryConnection.Entry]
    {
        func filter(_ name: String) -> String {
            userFilter.replacing(Self.placeholder, with: DirectoryConnection.escaped(name))
        }
        let found = try entries(filter(typed), connection)
        let parts = typed.split(separator: "\\", omittingEmptySubsequences: false)
        guard found.isEmpty, parts.count == 2, !parts.contains("") else { return found }
        // Only Active Directory knows its domain's short name. Windows takes the domain's DNS name as well.
        return try entries(filter(String(parts[1])), more: [Self.qualifiedName], connection).filter { entry in
            guard let own = entry[Self.qualifiedName], own.contains("\\"), !parts[0].contains(".") else { return true }
            return own.lowercased().hasPrefix(parts[0].lowercased() + "\\")
        }
    }

    private func answer(
        about found: [DirectoryConnection.Entry],
        password: [UInt8]?,
        explains: Bool,
        _ connection: DirectoryConnection
    ) throws(DirectoryFailure) -> DirectoryAnswer {
        guard let entry = found.first else {
            return .refused("no entry below '\(userBase)' passes the user filter", hasEntry: false)
        }
        guard found.count == 1 else {
            return .refused("\(found.count) entries match, among them '\(entry.name)' and '\(found[1].name)'")
        }
        if let closure = entry.closure { return .refused(closure) }
        if let password {
            if let refusal = try connection.bind(as: entry.name, password: password) {
                return .refused("the directory refused the password of '\(entry.name)': \(refusal)")
            }
            // Users often may not read groups.
            try logIn(connection)
        }
        guard let name = nameAttributes.compactMap({ entry[$0] }).first else {
            throw DirectoryFailure("'\(entry.name)' has no name. Check --ldap-name-attribute", kind: .user)
        }
        let walk = groupBase.map { GroupWalk(base: $0, connection: connection, explains: explains) }
        return .user(
            DirectoryUser(
                name: name,
                entry: entry.name,
                stableID: entry.stableID,
                displayName: entry["displayName"] ?? entry["cn"],
                email: entry["mail"],
                groups: try walk?.groups(of: entry.name, named: name) ?? []
            )
        )
    }
}
