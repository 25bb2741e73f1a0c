package import Basics
package import RaftCore
package import StateMachine

/// A request for the leader of a group.
package enum LeaderRequest: Hashable, Sendable {
    case command(Command)
    /// An operator wants other members.
    case changeMembers(MemberChange)
    /// An operator chooses the right state.
    case chooseState(NodeID)
    /// An operator wants this node to lead, or any but the current leader. The leader only acknowledges the request.
    case transferLeadership(to: NodeID?)

    /// The response for a caller that has left, if the command has one.
    var emptyAnswer: Answer? {
        if case .command(let command) = self { command.content.emptyAnswer } else { nil }
    }

    var isWatch: Bool {
        if case .command(let command) = self { command.content.watcher != nil } else { false }
    }

    var lane: RequestLane {
        switch self {
        case .command(let command): command.lane
        case .changeMembers, .chooseState, .transferLeadership: .local
        }
    }
}

/// A request forwarded from one node to another. Times are durations in milliseconds, since clocks differ.
package struct ForwardedLeaderRequest: Hashable, Sendable {
    package var id: RequestID
    package var operation: LeaderRequest
    /// The lowest request number in the same lane that the sender may still send; 0 if unknown.
    package var lowestOpen: UInt64
    /// For an activation: how long it waits for jobs; nil does not wait.
    package var waits: Int64?
    /// How long the sender waits for the answer.
    package var timeout: Int64

    package init(id: RequestID, operation: LeaderRequest, lowestOpen: UInt64 = 0, waits: Int64? = nil, timeout: Int64) {
        self.id = id
        self.operation = operation
        self.lowestOpen = lowestOpen
        self.waits = waits
        self.timeout = timeout
    }
}

/// An input of `Requests`. The host gives each caller a unique number.
package enum RequestsInput: Sendable {
    // From local callers.

    /// A caller waits `timeout` milliseconds for the response, plus `waits` for a long poll. `key` is the idempotency
    /// key.
    case asked(Requests.Caller, LeaderRequest, key: String?, waits: Int64?, timeout: Int64)
    /// A caller wants to read this node's state once it shows everything acknowledged so far.
    case read(Requests.Caller, ReadSource = .saved, timeout: Int64)
    /// The caller has left.
    case left(Requests.Caller)

    // From other nodes, and from other groups on this node.

    /// Another node has forwarded a request, and waits.
    case forwarded(Requests.Caller, ForwardedLeaderRequest)
    /// The caller of a forwarded request has left. Its node still waits for the final response.
    case dismissed(RequestID)
    /// A command from another group, which repeats it until it is acknowledged.
    case brought(InternalCommand)
    /// The outcome of a forwarding attempt: the other node's response, or a network error.
    case returned(Requests.Caller, forwardID: UInt64, RequestOutcome)

    // From this node's replica.

    case answered(RequestID, RequestOutcome)
    /// The request's earlier response.
    case answeredAgain(RequestID, Answer)
    /// The request waits for the end of this instance, which has certainly been created.
    case awaits(RequestID, instance: Key)
    case readAnswered(ReadRequestID, isReady: Bool)
    /// The replica's mailbox was too full for this caller's request.
    case turnedAway(Requests.Caller)
    /// The replica no longer leads, and will not answer the requests that it had accepted.
    case leadershipEnded

    // Changes in the environment.

    /// The group's leader and members, as far as the replica knows.
    case seen(leader: NodeID?, ClusterConfiguration)
    /// Whether the replica or its followers sleep.
    case asleep(Bool)
    /// All other nodes that can be reached.
    case connected(Set<NodeID>)
    /// Why the replica takes no commands, if so.
    case trouble(String?)
    /// Why this node serves nothing because another has its identity, if so.
    case conflict(String?)
    /// A periodic tick, from a thread that never waits for a disk.
    case tick
    /// The node is stopping: all callers are answered, and new ones are refused.
    case stopped
}

/// An action that `Requests` asks its host to perform, in order.
package enum RequestsAction: Hashable, Sendable {
    /// Submit this to the replica. If its mailbox is full, reply `turnedAway`.
    case submit(Requests.Caller, SubmittedRequest)
    case changeMembers(RequestID, MemberChange)
    case chooseState(RequestID, NodeID)
    /// The replica does not answer this.
    case transferLeadership(to: NodeID?)
    /// Pass another group's command to the replica.
    case schedule(InternalCommand)
    /// Send another group's command to the remote leader, without waiting for a response.
    case pass(InternalCommand, to: NodeID)
    /// Send `wake` to this member's replica, which may be local, without waiting for a response.
    case wake(NodeID)
    /// Nobody waits for this request any more.
    case abandon(RequestID)
    /// Release the jobs of a response that nobody has received.
    case takeBack(InternalCommand)
    /// Request a read barrier from the replica.
    case ask(ReadRequestID)
    /// Forward a request to another node, then reply `returned`.
    case forward(Requests.Caller, forwardID: UInt64, to: NodeID, ForwardedLeaderRequest)
    /// Cancel the caller's forwarded request, and notify the other node.
    case withdraw(Requests.Caller)
    /// Notify the other node that the request's caller has left, but still reply `returned`.
    case dismiss(RequestID, at: NodeID)
    /// The caller's final response. Nothing refers to its number afterwards.
    case answer(Requests.Caller, RequestOutcome)
    /// The final response to a reader: whether it may read.
    case letRead(Requests.Caller, Bool)
}

/// What a read uses.
package enum ReadSource: CaseIterable, Sendable {
    /// Only the database, which must reach the read index, so a save may be needed first.
    case saved
    /// Also the rows in memory, which are visible as soon as they are committed.
    case current

    /// The highest bit of a read's id encodes its source.
    private static let mark: UInt64 = 1 << 63

    /// The least id that may be used.
    func first(_ id: UInt64) -> UInt64 { self == .saved ? id & ~Self.mark : id | Self.mark }

    package init(of id: ReadRequestID) { self = id.rawValue & Self.mark == 0 ? .saved : .current }
}
