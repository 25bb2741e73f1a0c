package import Identifiers
package import Outcomes
package import RaftCore
package import StateMachine

/// What is asked of the leader of a group.
package enum LeaderRequest: Hashable, Sendable {
    case command(Command)
    /// An operator wants other members.
    case changeMembers(MemberChange)
    /// An operator says whose state is right.
    case chooseState(NodeID)
    /// An operator wants this node to lead, or any other than the one that does. The leader only says that it has heard
    /// of it.
    case transferLeadership(to: NodeID?)

    /// What is said to a caller who is gone, if that can be known.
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

/// An errand on its way from one node to another. Times are durations in milliseconds, since clocks differ.
package struct ForwardedLeaderRequest: Hashable, Sendable {
    package var id: RequestID
    package var errand: LeaderRequest
    /// The lowest number of a request of the same lane that the sender may still send; 0 if it does not say.
    package var lowestOpen: UInt64
    /// For an activation: how long it waits for jobs; nil does not wait.
    package var waits: Int64?
    /// How long the sender waits for the answer.
    package var timeout: Int64

    package init(id: RequestID, errand: LeaderRequest, lowestOpen: UInt64 = 0, waits: Int64? = nil, timeout: Int64) {
        self.id = id
        self.errand = errand
        self.lowestOpen = lowestOpen
        self.waits = waits
        self.timeout = timeout
    }
}

/// What goes into `Requests`. Callers are numbers, which the host gives them, each only once.
package enum RequestsInput: Sendable {
    // What callers of this node want.

    /// Somebody waits for the answer to an errand for `timeout` milliseconds, and an activation for jobs for `waits`
    /// more. `key` is the client's own name for the request.
    case asked(Requests.Caller, LeaderRequest, key: String?, waits: Int64?, timeout: Int64)
    /// Somebody wants to read this node's state once it shows everything that was answered before.
    case read(Requests.Caller, ReadSource = .saved, timeout: Int64)
    /// Nobody waits any more under this number.
    case left(Requests.Caller)

    // What other nodes say, and other groups of this one.

    /// Another node asks for something, and waits.
    case forwarded(Requests.Caller, ForwardedLeaderRequest)
    /// Another node's caller has left this request. That node still listens for the last word.
    case dismissed(RequestID)
    /// Another group has something for this one, and repeats it until it is acknowledged.
    case brought(InternalCommand)
    /// What came of the journey with this number, by the other node or by the network.
    case returned(Requests.Caller, journey: UInt64, RequestOutcome)

    // What this node's own replica says.

    case answered(RequestID, RequestOutcome)
    /// What the request was answered with before.
    case answeredAgain(RequestID, Answer)
    /// The request waits for the end of this instance, which is surely created.
    case awaits(RequestID, instance: Key)
    case readAnswered(ReadRequestID, isReady: Bool)
    /// There was no room for what this caller wanted to give to the replica.
    case turnedAway(Requests.Caller)
    /// The replica leads no more, and will answer nothing of what it had taken until then.
    case leadershipEnded

    // What is known of the world.

    /// The group's leader and members, as far as the replica knows.
    case seen(leader: NodeID?, ClusterConfiguration)
    /// Whether the replica sleeps, or lets its followers.
    case asleep(Bool)
    /// All other nodes that can be reached.
    case connected(Set<NodeID>)
    /// Why the replica takes no commands, if so.
    case trouble(String?)
    /// Why this node serves nothing because another has its identity, if so.
    case conflict(String?)
    /// Time has moved on. Comes every few milliseconds, from a thread that no disk holds up.
    case tick
    /// The node stops: everybody is told, and nobody is taken in any more.
    case stopped
}

/// What `Requests` wants done, in order.
package enum RequestsAction: Hashable, Sendable {
    /// Give this to the replica; without room for it, say `turnedAway`.
    case submit(Requests.Caller, SubmittedRequest)
    case changeMembers(RequestID, MemberChange)
    case chooseState(RequestID, NodeID)
    /// The replica does not answer this.
    case transferLeadership(to: NodeID?)
    /// Give the replica what another group has for this one.
    case schedule(InternalCommand)
    /// Take the same to another node, which leads. Nobody waits for a word of it.
    case pass(InternalCommand, to: NodeID)
    /// Give `wake` to the replica of this member, which may be this node. Nobody waits for a word of it.
    case wake(NodeID)
    /// Nobody waits for this request any more.
    case abandon(RequestID)
    /// Nobody has received an answer: this takes back what it handed out.
    case takeBack(InternalCommand)
    /// Ask the replica for a moment at which its state may be read.
    case ask(ReadRequestID)
    /// Take an errand to another node, and say what came of the journey.
    case forward(Requests.Caller, journey: UInt64, to: NodeID, ForwardedLeaderRequest)
    /// Nobody waits for what comes of the caller's journey any more: the other node is to know.
    case withdraw(Requests.Caller)
    /// Tell the other node that the request's caller has left, and still say what came of its journey.
    case dismiss(RequestID, at: NodeID)
    /// The caller's last word; its number is free of everything then.
    case answer(Requests.Caller, RequestOutcome)
    /// The same for one who wants to read: whether it may.
    case letRead(Requests.Caller, Bool)
}

/// What somebody reads.
package enum ReadSource: CaseIterable, Sendable {
    /// The database alone: it must be as far as the moment that counts, so a save may have to come first.
    case saved
    /// The rows in memory as well, which are there as soon as they are committed.
    case current

    /// The highest bit of a read's id says which.
    private static let mark: UInt64 = 1 << 63

    /// The least id that may be used.
    func first(_ id: UInt64) -> UInt64 { self == .saved ? id & ~Self.mark : id | Self.mark }

    package init(of id: ReadRequestID) { self = id.rawValue & Self.mark == 0 ? .saved : .current }
}
