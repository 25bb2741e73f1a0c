/// How the voters are spread over sites.
extension ClusterView {
    /// A line for each site, with what its loss would mean; none if no member names its site.
    var siteLines: [String] {
        let voters = members.filter(\.hasVote)
        let sites = Dictionary(grouping: members.filter { !$0.site.isEmpty }, by: \.site)
        return sites.sorted { $0.key < $1.key }.map { site, nodes in
            let groups = Set(nodes.flatMap { $0.roles.map(\.group) })
            let electorates = groups.map { group in voters.filter { $0.roles.contains { $0 == (group, "voter") } } }
            let isVital = electorates.contains { all in all.count { $0.site == site } * 2 >= max(1, all.count) }
            let meaning =
                if !nodes.contains(where: \.hasVote) {
                    "standby without a vote"
                } else {
                    isVital ? "no majority without it" : "the other sites are a majority"
                }
            let numbers = nodes.map { "\($0.node)" }.joined(separator: ", ")
            return "  site \(site) (\(nodes.count == 1 ? "node" : "nodes") \(numbers)): \(meaning)"
        }
    }
}
