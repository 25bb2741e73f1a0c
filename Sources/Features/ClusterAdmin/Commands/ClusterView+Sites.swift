import CommandLineClient

/// How the voters are spread over sites.
extension ClusterView {
    /// A line for each site, with what its loss would mean; none if no member names its site.
    var siteLines: [String] {
        func votes(_ node: Member) -> [Int] { node.roles.filter { $0.role == "voter" }.map(\.group) + node.placedVotes }
        let sites = Dictionary(grouping: members.filter { !$0.site.isEmpty }, by: \.site)
        return sites.sorted { $0.key < $1.key }.map { site, nodes in
            let groups = Set(nodes.flatMap(votes))
            let electorates = groups.map { group in members.filter { votes($0).contains(group) } }
            let isVital = electorates.contains { all in all.count { $0.site == site } * 2 >= all.count }
            let meaning =
                if groups.isEmpty, !nodes.contains(where: \.isAtMainSite) {
                    "standby without a vote"
                } else {
                    isVital ? "no majority without it" : "the other sites are a majority"
                }
            let numbers = nodes.map { "\($0.node)" }.joined(separator: ", ")
            return "  site \(site) (\(nodes.count == 1 ? "node" : "nodes") \(numbers)): \(meaning)"
        }
    }
}
