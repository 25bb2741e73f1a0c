package import Basics
package import StateMachine

/// The options of a command's request.
package struct RequestOptions: Hashable, Sendable {
    /// Chosen by the client; a retry with the same key gets the first response. At most 256 bytes.
    package var idempotencyKey: String?
    /// How long the caller waits for the response, in addition to `longPolling`.
    package var timeout: Duration
    /// For `activateJobs`: how long to wait for jobs when there are none; nil answers at once.
    package var longPolling: Duration?
    /// For a `WorkRequest` with an idempotency key: the client's count of its attempts, from 1.
    package var attempt: Int32?

    package init(idempotencyKey: String? = nil, timeout: Duration = .seconds(10), longPolling: Duration? = nil) {
        self.idempotencyKey = idempotencyKey
        self.timeout = timeout
        self.longPolling = longPolling
    }

    /// Whether work that did not reach the caller may be taken back. Otherwise a repeat may have received it.
    package var allowsTakingBack: Bool { idempotencyKey == nil || attempt != nil }
}

/// Sends commands to the leader of their group, and returns the outcomes.
package protocol CommandGateway: Sendable {
    func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome
    /// Sends the `takingBack` of an answer that did not reach its caller, without waiting.
    func takeBack(_ commands: [InternalCommand])
}

/// Why a query could not be answered.
package struct QueryError: Error, Hashable, Sendable {
    package enum Code: Hashable, Sendable {
        /// It took longer than allowed.
        case timeLimit
        /// The node cannot answer now; may be sent again.
        case unavailable
        /// The query is invalid, which is the caller's fault.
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
    func tally(_ request: TallyRequest, consistency: ReadConsistency) async throws -> SearchPage
    /// The row with this key, wherever it is kept.
    func row(_ view: View, key: Key, consistency: ReadConsistency) async throws -> ViewRow?
    /// The same from the group that owns the key `beside`, for rows that differ between groups.
    func row(_ view: View, key: Key, beside: Key, consistency: ReadConsistency) async throws -> ViewRow?
    /// The resource a definition was deployed with.
    func definitionXML(_ key: Key, consistency: ReadConsistency) async throws -> [UInt8]?
    /// A tenant's usage in all groups, by a linearizable read. It scans all of the tenant's data, so call it rarely.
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
    /// Shows everything that was acknowledged before the query.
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
    /// This node's role in the group: `leader`, `follower`, `candidate`, `learner` or `none`.
    package var role = ""
    /// The digest of this node's state at `digestIndex`; 32 hexadecimal digits.
    package var digest: String? = nil
    /// The entry that `digest` belongs to. All nodes must have the same digest at the same entry.
    package var digestIndex: LogIndex = .zero
    /// The condition of this node's state.
    package var state = StateCondition.sound
    /// Explains any condition other than `sound` to the operator.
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

/// The condition of a group's state on a node.
package enum StateCondition: String, Hashable, Sendable {
    /// No problem is known.
    case sound
    /// The members differ, and it is not settled whose state is right.
    case disputed
    /// An entry cannot be applied, so it makes no progress.
    case blocked
    /// It is wrong, and serves nothing until another member's replaces it.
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
    /// When a standby site last took over, in milliseconds since 1970; 0 if none has.
    package var epoch: Int64 = 0
    /// The feature level in use, which all members support.
    package var featureLevel: UInt32 = 1
    /// The feature level that this node's binary supports.
    package var supportedFeatureLevel: UInt32 = 1
    /// If this node supports a higher level than the cluster's, the members that have not reported the same.
    package var heldBackBy: [UInt64] = []
    /// Whether an operator has told this node to keep the level from rising.
    package var isLevelKept = false

    package init(clusterID: String, nodeID: UInt64, host: String, port: Int, version: String, groups: [GroupStatus]) {
        self.clusterID = clusterID
        self.nodeID = nodeID
        self.host = host
        self.port = port
        self.version = version
        self.groups = groups
    }
}

/// A quarantined item and its group.
package struct QuarantinedItem: Hashable, Sendable {
    package var group: GroupID
    package var record: QuarantineRecord

    package init(group: GroupID, record: QuarantineRecord) {
        self.group = group
        self.record = record
    }
}

/// Reports the node's status.
package protocol StatusGateway: Sendable {
    func clusterStatus() async -> ClusterStatus
    /// Nil when the node can take commands, else why not.
    func notReadyReason() async -> String?
    /// Nil unless this node is so far behind its leaders, or has not heard of them for so long, that its reads wait.
    func lagReason() async -> String?
    /// Why reads here may be wrong: the members' states are disputed, or this node's is blocked. Otherwise nil.
    func doubt() async -> String?
    /// The quarantined items known to this node, by group and subject, and the groups that could not be read.
    func quarantines() async -> (items: [QuarantinedItem], unknown: [GroupID])
    /// All metrics in the Prometheus text format.
    func metricsText() async -> String
}

/// A change of the cluster's members that an operator asks for.
package enum ClusterChange: Hashable, Sendable {
    /// Adds a node that receives the log but has no vote yet; `address` is `host:port` for other nodes.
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
    /// `voter`, `learner`, `none`, or `joining` and `leaving` during a change. It is the node's lowest role in any
    /// group.
    package var role: String
    /// Its role in each group whose members are known.
    package var roles: [GroupID: String] = [:]
    /// Its role in each group of instances that it hosts, if there is a placement table; `role` and `roles` then cover
    /// only group 0. Nil if every member hosts every group.
    package var replicas: [GroupID: String]?
    /// Whether it belongs to the standby site. Other members without a vote are further nodes of the main site.
    package var isStandby = false
    /// Whether this node is connected to it (true for itself).
    package var isConnected: Bool
    /// The groups it leads.
    package var leads: [GroupID]
    /// By group, how many committed entries it lacks. Known only if this node leads the group, or is that member.
    package var lag: [GroupID: UInt64]
    /// How far its clock is from this node's, in milliseconds; nil when unknown.
    package var clockOffsetMilliseconds: Int64?
    /// Its configured site; nil if it has none, or has never been connected to this node.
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

/// Administers the cluster. Any node accepts a request and forwards it to the leader.
package protocol ClusterAdministration: Sendable {
    /// In the order of node ids.
    func members() async -> [MemberStatus]
    /// Idempotent: a change that is already made returns `done`. A removal is `tooEarly` while replicas move off the
    /// node.
    func change(_ change: ClusterChange, timeout: Duration) async -> RequestOutcome
    func placement() async -> PlacementView
    /// `done` means that the placement table was changed; `placement` shows the progress.
    func changePlacement(_ change: PlacementChange, timeout: Duration) async -> RequestOutcome
    /// Chooses a node's state as the right one in all disputed groups.
    func chooseState(of node: UInt64, timeout: Duration) async -> RequestOutcome
    /// Transfers the leadership of all groups to a voter; nil picks the most up-to-date one.
    func transferLeadership(to node: UInt64?, timeout: Duration) async -> RequestOutcome
    /// For tests: advances a single server's clock to this time, in milliseconds since 1970.
    func moveClock(to time: Int64) async -> RequestOutcome
    /// Starts comparing the members' states, one comparison at a time. `done` means that it is running.
    func beginComparison(_ request: ComparisonRequest) async -> RequestOutcome
    /// This node's latest comparison; nil before the first.
    func comparison() async -> ComparisonView?
    /// Requests a backup as soon as possible, if this node has a backup folder.
    ///
    /// - Parameter isAnew: whether it may be taken although the earlier ones are gone.
    func requestBackup(isAnew: Bool) async
    /// Nil for a node that takes no backups.
    func backupStatus() async -> BackupStatus?
}
