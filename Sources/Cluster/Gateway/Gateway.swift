package import Identifiers
package import Outcomes
package import StateMachine

/// How a command is to be handled on its way.
package struct RequestOptions: Hashable, Sendable {
    /// Chosen by the client; a repeated request with it gets the first answer. At most 256 bytes.
    package var idempotencyKey: String?
    /// How long the caller waits for the answer, beside the time it lets an activation wait for jobs.
    package var timeout: Duration
    /// For `activateJobs`: how long to wait for jobs when there are none; nil answers at once.
    package var longPolling: Duration?

    package init(idempotencyKey: String? = nil, timeout: Duration = .seconds(10), longPolling: Duration? = nil) {
        self.idempotencyKey = idempotencyKey
        self.timeout = timeout
        self.longPolling = longPolling
    }
}

/// Takes commands to the leader of their group and brings the answers back.
package protocol CommandGateway: Sendable {
    func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome
}

/// Why a query could not be answered.
package struct QueryError: Error, Hashable, Sendable {
    package enum Code: Hashable, Sendable {
        /// It took longer than allowed.
        case timeLimit
        /// The node cannot answer now; may be sent again.
        case unavailable
        /// The query makes no sense; the caller's fault.
        case invalid
        case failed
    }

    package let code: Code
    package let reason: String

    package init(_ code: Code, _ reason: String) {
        self.code = code
        self.reason = reason
    }
}

/// Answers queries from this node's own committed state.
package protocol QueryGateway: Sendable {
    func search(_ request: SearchRequest, consistency: ReadConsistency) async throws -> SearchPage
    /// The row with this key, wherever it is kept.
    func row(_ view: View, key: Key, consistency: ReadConsistency) async throws -> ViewRow?
    /// The same as the group has it that keeps something else, for what each group has in its own way.
    func row(_ view: View, key: Key, beside: Key, consistency: ReadConsistency) async throws -> ViewRow?
    /// The resource a definition was deployed with.
    func definitionXML(_ key: Key, consistency: ReadConsistency) async throws -> [UInt8]?
    /// What a tenant keeps in all groups, after everything that was answered. It reads all of that: ask rarely.
    func usage(of tenantID: String) async throws -> TenantUsage
}

extension QueryGateway {
    package func row(_ view: View, key: Key, beside: Key, consistency: ReadConsistency) async throws -> ViewRow? {
        try await row(view, key: key, consistency: consistency)
    }

    package func usage(of tenantID: String) async throws -> TenantUsage {
        throw QueryError(.unavailable, "what tenants keep cannot be measured here")
    }
}

/// How a query is to be answered.
package enum ReadConsistency: Hashable, Sendable {
    /// Shows everything that was answered before the query came.
    case linearizable
    /// Whatever this node has, also without a leader.
    case stale
}

/// One group as seen from this node.
package struct GroupStatus: Hashable, Sendable {
    package var group: GroupID
    package var isLeader: Bool
    /// The node that leads, as far as this node knows.
    package var leader: UInt64? = nil
    /// What this node is in the group: `leader`, `follower`, `candidate`, `learner` or `none`.
    package var role = ""
    /// What this node's state came to at `digestIndex`; 32 hexadecimal digits.
    package var digest: String? = nil
    /// The entry that `digest` belongs to. All nodes must have the same digest at the same entry.
    package var digestIndex: LogIndex = .zero
    /// How sure it is that this node's state is right.
    package var state = StateCondition.sound
    /// Why it is not, in words for the operator.
    package var stateReason: String? = nil
    /// The last entry at which a majority of the members had the same state as this node; 0 before the first.
    package var confirmedIndex: LogIndex = .zero
    package var isHealthy: Bool
    package var term: Term
    package var commitIndex: LogIndex
    package var appliedIndex: LogIndex
    /// How many committed entries this node does not have in its state yet, as far as it knows; zero for a leader.
    package var behind: UInt64 = 0
    /// For how long this node has not heard of a leader, in milliseconds; nil for the leader itself, and before the
    /// first.
    package var leaderSilenceMilliseconds: Int64?

    package init(
        group: GroupID,
        isLeader: Bool,
        isHealthy: Bool,
        term: Term,
        commitIndex: LogIndex,
        appliedIndex: LogIndex
    ) {
        self.group = group
        self.isLeader = isLeader
        self.isHealthy = isHealthy
        self.term = term
        self.commitIndex = commitIndex
        self.appliedIndex = appliedIndex
    }
}

/// What is known of a group's state on a node.
package enum StateCondition: String, Hashable, Sendable {
    /// Nothing speaks against it.
    case sound
    /// The members differ, and it is not settled whose state is right.
    case disputed
    /// An entry cannot be applied to it, so it stands still.
    case blocked
    /// It is wrong, serves nothing, and another member's takes its place.
    case repairing
}

/// The cluster as seen from this node.
package struct ClusterStatus: Hashable, Sendable {
    package var clusterID: String
    package var nodeID: UInt64
    package var host: String
    package var port: Int
    package var version: String
    package var groups: [GroupStatus]
    /// What all members support, so that it is used.
    package var featureLevel: UInt32 = 1
    /// What this node's program supports.
    package var supportedFeatureLevel: UInt32 = 1
    /// Members that have not said that they support more than the cluster's level, if this node does.
    package var heldBackBy: [UInt64] = []

    package init(clusterID: String, nodeID: UInt64, host: String, port: Int, version: String, groups: [GroupStatus]) {
        self.clusterID = clusterID
        self.nodeID = nodeID
        self.host = host
        self.port = port
        self.version = version
        self.groups = groups
    }
}

/// Something that is not executed any more, and the group it belongs to.
package struct QuarantinedItem: Hashable, Sendable {
    package var group: GroupID
    package var record: QuarantineRecord

    package init(group: GroupID, record: QuarantineRecord) {
        self.group = group
        self.record = record
    }
}

/// Tells how the node is.
package protocol StatusGateway: Sendable {
    func clusterStatus() async -> ClusterStatus
    /// Nil when the node can take commands, else why not.
    func notReadyReason() async -> String?
    /// Nil unless this node is so far behind its leaders, or has not heard of them for so long, that its reads wait.
    func lagReason() async -> String?
    /// Why what is read here may be wrong: the members' states are in dispute, or this node's stands still. Nil when
    /// nothing speaks against them.
    func doubt() async -> String?
    /// What is quarantined as this node has it, by group and subject.
    func quarantines() async -> [QuarantinedItem]
    /// All metrics in the Prometheus text format.
    func metricsText() async -> String
}

/// A change of the cluster's members that an operator asks for.
package enum ClusterChange: Hashable, Sendable {
    /// A node that receives everything and has no vote yet; `address` is `host:port` for other nodes.
    case addLearner(node: UInt64, address: String)
    /// Gives a learner that has caught up its vote.
    case promote(node: UInt64)
    case remove(node: UInt64)
}

/// One member of the cluster as seen from this node.
package struct MemberStatus: Hashable, Sendable {
    package var node: UInt64
    /// `host:port` for other nodes.
    package var address: String
    /// `voter`, `learner`, `none`, or `joining` and `leaving` while a change is under way: the least it is in any
    /// group, for a node counts for what it can do for all of them.
    package var role: String
    /// The same by group, where a group knows it at all.
    package var roles: [GroupID: String] = [:]
    /// What it is in the groups of instances that it has, where a placement table says which; `role` and `roles` are
    /// then about group 0 alone. Nil where every member has every group.
    package var replicas: [GroupID: String]?
    /// Whether this node is connected to it (true for itself).
    package var isConnected: Bool
    /// The groups it leads.
    package var leads: [GroupID]
    /// By group: how many committed entries it does not have yet, as its leader, or for the node that is asked the node
    /// itself, knows; nil where neither is this node.
    package var lag: [GroupID: UInt64]
    /// How far its clock is from this node's, in milliseconds; nil when unknown.
    package var clockOffsetMilliseconds: Int64?
    /// What it was started with; nil if it has no site, or has never been connected to this node.
    package var site: String?
    package var electionPriority: Int?

    package init(
        node: UInt64,
        address: String,
        role: String,
        isConnected: Bool,
        leads: [GroupID] = [],
        lag: [GroupID: UInt64] = [:],
        clockOffsetMilliseconds: Int64? = nil
    ) {
        self.node = node
        self.address = address
        self.role = role
        self.isConnected = isConnected
        self.leads = leads
        self.lag = lag
        self.clockOffsetMilliseconds = clockOffsetMilliseconds
    }
}

/// Looks after the members of the cluster. Every node takes wishes and passes them on to the leader.
package protocol ClusterAdministration: Sendable {
    /// In the order of node ids.
    func members() async -> [MemberStatus]
    /// Asking again for what is done already is `done`; a removal is `tooEarly` while replicas move off the node.
    func change(_ change: ClusterChange, timeout: Duration) async -> RequestOutcome
    func placement() async -> PlacementView
    /// `done` says that the wish is in the placement table; `placement` shows how far it is carried out.
    func changePlacement(_ change: PlacementChange, timeout: Duration) async -> RequestOutcome
    /// Says whose state of all groups that are in dispute is right.
    func chooseState(of node: UInt64, timeout: Duration) async -> RequestOutcome
    /// Hands the leadership of all groups to a voter; nil is whoever is furthest.
    func transferLeadership(to node: UInt64?, timeout: Duration) async -> RequestOutcome
    /// For tests: has the time of a server that is alone go on from there, in milliseconds since 1970.
    func moveClock(to time: Int64) async -> RequestOutcome
    /// Begins to compare the members' states, one comparison at a time; `done` says that it goes on now.
    func beginComparison(_ wish: ComparisonWish) async -> RequestOutcome
    /// The comparison that this node was asked for last; nil before the first.
    func comparison() async -> ComparisonView?
    /// Has this node take a backup as soon as it can, if it has a folder for them.
    func requestBackup() async
    /// Nil for a node that takes no backups.
    func backupStatus() async -> BackupStatus?
}
