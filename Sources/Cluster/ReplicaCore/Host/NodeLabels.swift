package import Basics

/// A node's site and election priority, as configured by its operator (`docs/internals/raft.md`).
package struct NodeLabels: Hashable, Sendable {
    package static let priorities = 0...100
    /// The defaults.
    package static let standard = NodeLabels()

    /// Nodes of one site can fail together.
    package private(set) var site: String?
    /// Leaders hand over to voters with a higher priority.
    package private(set) var priority = 50

    private init() {}

    /// Nil unless the priority is in range and the site has 1 to 32 lowercase letters, digits and hyphens.
    package init?(site: String?, priority: Int) {
        if let name = site?.utf8 {
            let allowed = "abcdefghijklmnopqrstuvwxyz0123456789-".utf8
            guard (1...32).contains(name.count), name.allSatisfy({ allowed.contains($0) }) else { return nil }
        }
        guard Self.priorities.contains(priority) else { return nil }
        self.site = site
        self.priority = priority
    }

    /// The form on disk and on the wire, like `50 north`.
    package var text: String { "\(priority)" + (site.map { " \($0)" } ?? "") }

    /// Returns nil for malformed text.
    package init?(text: some StringProtocol) {
        let words = text.split(separator: " ", maxSplits: 1).map { String($0) }
        guard let priority = words.first.flatMap({ Int($0) }) else { return nil }
        self.init(site: words.dropFirst().first, priority: priority)
    }

    /// A group's preferred leader: round-robin over the reachable voters of the highest priority. Nil if all voters
    /// have the same priority.
    package static func preferredLeader(
        of group: GroupID,
        voters: [NodeID],
        labels: [NodeID: NodeLabels],
        reach: MemberReach
    ) -> NodeID? {
        func priority(_ node: NodeID) -> Int { labels[node, default: .standard].priority }
        let present = voters.filter(reach.includes)
        guard Set(voters.map(priority)).count > 1, let highest = present.map(priority).max() else { return nil }
        let best = present.filter { priority($0) == highest }.sorted()
        return best[max(0, Int(group.rawValue) - 1) % best.count]
    }
}
