import CommandLineClient
import JSON

/// The settings for joining a running cluster.
struct ClusterJoin: Sendable {
    var node: UInt64
    /// As its certificate says.
    var clusterID: String
    /// Where the others reach it: `host:port`.
    var address: String
    /// How long to wait until it runs and has caught up, to give it its vote then; nil leaves that to the operator.
    var promotionTimeout: Duration?
    /// Whether the node asks for its vote by itself.
    var promotesItself = false
    /// Whether it is a permanent learner.
    var isStandby = false
    /// Lost members to remove first.
    var replaces: [Int] = []

    init(node: UInt64, clusterID: String, address: String, promotionTimeout: Duration?) {
        self.node = node
        self.clusterID = clusterID
        self.address = address
        self.promotionTimeout = promotionTimeout
    }
}

extension CommonOptions {
    /// Asks a running cluster to take the node as a learner, formats its folder, and says what to do next. Every step
    /// may be repeated.
    ///
    /// - Parameters:
    ///   - dataFolder: for the advice how to start the node.
    ///   - format: gets the members the cluster has, and its number of groups and its epoch; makes the data folder.
    func join(
        _ request: ClusterJoin,
        dataFolder: String,
        format: (_ members: [(node: UInt64, address: String)], _ groups: Int, _ epoch: Int64) throws -> Void
    ) async throws {
        try await perform { session in
            guard let node = NodeArgument(String(request.node)) else {
                throw ClientFailure.usage("The node id must be from 1 to \(Int32.max), not \(request.node)")
            }
            var view = try await session.clusterView()
            // A server that has just been opened as a cluster takes a moment to have an address.
            for _ in 0..<15 where view.members.allSatisfy(\.address.isEmpty) {
                try await Task.sleep(for: .milliseconds(200))
                view = try await session.clusterView()
            }
            var members = try Self.checked(request, view, at: session.connection.address.base)
            try await Self.removeReplaced(by: request, from: &members, session)
            if !members.contains(where: { $0.node == node.number && $0.role == "learner" }) {
                _ = try await session.withProgress({ "asking the cluster to add node \(node)" }) {
                    try await session.connection.send(.addMember(node, address: request.address))
                }
            }
            if request.isStandby {
                _ = try await session.connection.send(.changePlacement("standby", NodeChoice(nodeID: node.number)))
            }
            do {
                let epoch = view.status.epoch
                try format(members.map { (UInt64($0.node), $0.address) }, Self.instanceGroups(view), epoch)
            } catch {
                throw ClientFailure.usage("\(error)")
            }
            let start = "thalweg serve --data \(dataFolder)"
            if request.promotesItself {
                let text = "node \(node) has joined, and becomes a voter once it has caught up. Start it with: \(start)"
                return try session.confirm(node, "added", text)
            }
            guard let timeout = request.promotionTimeout else {
                let text = Self.learnerText(request, view, start: start, at: session.connection.address.base)
                return try session.confirm(node, "added", text)
            }
            Console.note("node \(node) is a learner now; start it with: \(start)")
            try await session.promote(node, within: timeout)
        }
    }

    /// Describes a node that has joined as a learner, and what to do next.
    private static func learnerText(_ request: ClusterJoin, _ view: ClusterView, start: String, at server: String)
        -> String
    {
        let getsVotes = view.members.contains { !$0.placedVotes.isEmpty } && !request.isStandby
        let replicas = getsVotes ? " in group 0; it will be given voting replicas of other groups" : ""
        let text = "node \(request.node) is a learner now\(replicas). Start it with: \(start)"
        guard !request.isStandby, request.replaces.isEmpty else { return text }
        return "\(text), then promote it with: thalweg cluster promote \(request.node) --server \(server)"
    }

    /// Removes the lost members before the new one joins: a dead voter among more voters only raises the quorum.
    private static func removeReplaced(
        by request: ClusterJoin,
        from members: inout [ClusterView.Member],
        _ session: Session
    ) async throws {
        let lost = members.filter { request.replaces.contains($0.node) }
        if let member = lost.first(where: \.isConnected) {
            throw ClientFailure.refused("node \(member.node) is still connected; check the id, or stop it first")
        }
        if request.promotesItself, let member = lost.first(where: { !$0.hasVote }) {
            throw ClientFailure.refused("node \(member.node) is a learner, not a voter; add --learner")
        }
        for node in request.replaces.compactMap({ NodeArgument(String($0)) }) {
            let isMember = lost.contains { $0.node == node.number }
            if isMember { try await session.remove(node) }
            if !session.isJSON { Console.note("node \(node) is \(isMember ? "removed" : "not a member")") }
        }
        members.removeAll { request.replaces.contains($0.node) }
    }

    /// How many groups keep instances: all but the cluster's own.
    private static func instanceGroups(_ view: ClusterView) -> Int {
        max(1, view.status.groups.count { $0.group != 0 })
    }

    /// The cluster's members, if it is the right cluster and the node can join it.
    private static func checked(
        _ request: ClusterJoin,
        _ view: ClusterView,
        at server: String
    ) throws(ClientFailure) -> [ClusterView.Member] {
        let clusterID = view.status.clusterID
        guard clusterID == request.clusterID else {
            throw .refused(
                "the certificate is for cluster \(request.clusterID), but \(server) belongs to cluster "
                    + "\(TerminalText.sanitized(clusterID)); use another server or certificate folder"
            )
        }
        guard view.members.contains(where: { $0.hasVote && !$0.address.isEmpty }) else {
            throw .refused("\(server) is a single node, not a cluster; run 'thalweg cluster open' there first")
        }
        guard let known = view.members.first(where: { $0.node == Int(request.node) }) else { return view.members }
        // An interrupted attempt may have added it to one group, so that it has no role in the other.
        guard ["learner", "none"].contains(known.role), known.address == request.address else {
            throw .refused(
                "node \(request.node) is already a \(known.role) at \(known.address); create a certificate with "
                    + "another id (an id is never used twice)"
            )
        }
        return view.members
    }
}
