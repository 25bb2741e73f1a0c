/// A group below the base that contains a user.
package struct DirectoryGroup: Sendable {
    package let name: String
    /// Its distinguished name.
    package let entry: String
    /// The group through which it contains the user. Known only after a walk that explains.
    package let through: String?
}

/// Finds a user's groups by walking upwards. Groups may contain each other in a circle, and those in between may be
/// outside the base.
struct GroupWalk {
    private static let limit = 1_000
    /// Including the groups outside the base.
    private static let walkLimit = 10_000
    private static let membersInFilter = 50

    let base: String
    let connection: DirectoryConnection
    /// Whether to ask for one member at a time, which tells through which group each is reached.
    let explains: Bool

    func groups(of user: String, named name: String) throws(DirectoryFailure) -> [DirectoryGroup] {
        let home = DistinguishedName(base)
        var roots = home.lineage[...]
        var groups: [DirectoryGroup] = []
        var seen = Set<String>()
        var open = [user][...]
        while !open.isEmpty {
            let members = open.prefix(explains ? 1 : Self.membersInFilter)
            open = open.dropFirst(members.count)
            let isDirect = members.first == user
            let tests =
                members.flatMap { [("member", $0), ("uniqueMember", $0)] } + (isDirect ? [("memberUid", name)] : [])
            let filter = "(|" + tests.map { "(\($0.0)=\(DirectoryConnection.escaped($0.1)))" }.joined() + ")"
            for group in try search(filter, below: &roots) where seen.insert(group.name).inserted {
                open.append(group.name)
                guard DistinguishedName(group.name).isBelow(home) else { continue }
                let through = explains && !isDirect ? members.first : nil
                groups.append(DirectoryGroup(name: group["cn"] ?? group.name, entry: group.name, through: through))
            }
            guard groups.count <= Self.limit, seen.count <= Self.walkLimit else {
                let excess = "\(Self.limit) groups below --ldap-group-base, or over \(Self.walkLimit) in all"
                throw DirectoryFailure("'\(user)' is in over \(excess). Narrow the base", kind: .user)
            }
        }
        return groups
    }

    /// Searches the widest of the subtrees that the directory has, and lets this account search.
    private func search(_ filter: String, below roots: inout ArraySlice<String>) throws(DirectoryFailure)
        -> [DirectoryConnection.Entry]
    {
        while true {
            do {
                return try connection.search(
                    roots.first ?? base,
                    filter: filter,
                    attributes: ["cn"],
                    limit: Self.walkLimit
                )
            } catch {
                guard error.kind == .base, roots.count > 1 else { throw error }
                roots = roots.dropFirst()
            }
        }
    }
}
