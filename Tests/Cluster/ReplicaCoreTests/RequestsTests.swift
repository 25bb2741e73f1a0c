import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import StateMachine
import Testing

/// Conversations about requests: between callers, the replica of their node, and other nodes.
@Suite struct RequestsTests {
    static let names = Transcript.names("requests")

    @Test func `there are conversations`() { #expect(RequestsTests.names.count >= 15) }

    @Test(arguments: names) func `a conversation goes as it is written down`(name: String) throws {
        var conversation = Conversation()
        try Transcript.check(name) { line in
            let actions = try conversation.take(line)
            #expect(conversation.requests.checkInvariants() == [], "after: \(line)")
            return actions
        }
    }
}

/// Node 1 of three, and its group 1.
private struct Conversation {
    var requests = Conversation.make(isAlone: false)
    private var now: WallTime = 0
    private var leader: NodeID?
    private var members = ClusterConfiguration(voters: [NodeID(1), NodeID(2), NodeID(3)])

    private static func make(isAlone: Bool) -> Requests {
        Requests(node: NodeID(1), group: 1, isAlone: isAlone, incarnation: 7, firstRead: 0)
    }

    mutating func take(_ line: String) throws -> [String] {
        var words = Words(line)
        let first = try words.word()
        switch first {
        case "alone":
            requests = Self.make(isAlone: true)
            members = ClusterConfiguration(voters: [NodeID(1)])
            return []
        case "at":
            now = WallTime(Int64(try words.number()))
            return []
        default: return requests.take(try input(first, &words), now: now).map(Self.text)
        }
    }

    private mutating func input(_ first: String, _ words: inout Words) throws -> RequestsInput {
        switch first {
        case "ask":
            let caller = try words.number()
            let operation = try Self.operation(&words)
            let timeout = Int64(try words.number(after: "for") ?? 10_000)
            let waits = try words.number(after: "polling").map { Int64($0) }
            return .asked(caller, operation, key: words.isAtEnd ? nil : words.text(), waits: waits, timeout: timeout)
        case "read": return .read(try words.number(), timeout: Int64(try words.number(after: "for") ?? 5_000))
        case "leave": return .left(try words.number())
        case "forwarded":
            let caller = try words.number()
            return .forwarded(caller, try Self.other(try words.number(), &words))
        case "dismissed": return .dismissed(try Self.id(&words))
        case "brought": return .brought(.returnJob(Key(Int64(try words.number())), activation: 1))
        case "back": return .returned(try words.number(), forwardID: try words.number(), try Self.outcome(&words))
        case "answered": return .answered(try Self.id(&words), try Self.outcome(&words))
        case "again": return .answeredAgain(try Self.id(&words), .done)
        case "awaits": return .awaits(try Self.id(&words), instance: Key(Int64(try words.number())))
        case "readable": return .readAnswered(ReadRequestID(try words.number()), isReady: true)
        case "unreadable": return .readAnswered(ReadRequestID(try words.number()), isReady: false)
        case "full": return .turnedAway(try words.number())
        case "deposed": return .leadershipEnded
        case "leader":
            leader = UInt64(try words.word()).map { NodeID($0) }
            return .seen(leader: leader, members)
        case "voters":
            members = ClusterConfiguration(voters: try words.numbers().map { NodeID($0) })
            return .seen(leader: leader, members)
        case "connected": return .connected(Set(try words.numbers().map { NodeID($0) }))
        case "trouble": return .trouble(words.isAtEnd ? nil : words.text())
        case "conflict": return .conflict(words.isAtEnd ? nil : words.text())
        case "tick": return .tick
        case "stop": return .stopped
        default: throw words.unreadable()
        }
    }
}

// How things are written.
extension Conversation {
    private static func operation(_ words: inout Words) throws -> LeaderRequest {
        switch try words.word() {
        case "cancel": .command(.cancelInstance(Key(1)))
        case "activate": .command(.activateJobs(.init(type: "t", worker: "w", timeoutMilliseconds: 1, limit: 1)))
        case "await":
            .command(
                .createInstance(
                    .init(definition: .processID("p", version: nil), awaitedResult: AwaitedResult(fetchVariables: []))
                )
            )
        case "promote": .changeMembers(.promote(NodeID(3)))
        case "transfer": .transferLeadership(to: try words.number(after: "to").map { NodeID($0) })
        default: throw words.unreadable()
        }
    }

    /// A request of node 2.
    private static func other(_ number: UInt64, _ words: inout Words) throws -> ForwardedLeaderRequest {
        let operation = try Self.operation(&words)
        let lane = if case .command(let command) = operation { command.lane } else { RequestLane.local }
        return ForwardedLeaderRequest(
            id: .gateway(GatewayID(lane, incarnation: 2), sequence: number),
            operation: operation,
            lowestOpen: 1,
            waits: lane == .polls ? 1_000 : nil,
            timeout: 2_000
        )
    }

    /// `commands-3` of this node, `commands-3@2` of node 2, or a client's key.
    private static func id(_ words: inout Words) throws -> RequestID {
        let text = try words.word()
        let parts = text.split { $0 == "-" || $0 == "@" }
        guard let lane = RequestLane.allCases.first(where: { "\($0)" == parts[0] }), lane != .client,
            let number = UInt64(parts[1])
        else { return .client(text) }
        let incarnation = parts.count > 2 ? UInt64(parts[2]) ?? 0 : 7
        return .gateway(GatewayID(lane, incarnation: incarnation), sequence: number)
    }

    private static func text(_ id: RequestID) -> String {
        switch id {
        case .client(_, let key): key
        case .gateway(let gateway, let sequence):
            "\(gateway.lane)-\(sequence)" + (gateway.incarnation == 7 ? "" : "@\(gateway.incarnation)")
        }
    }

    private static func outcome(_ words: inout Words) throws -> RequestOutcome {
        let word = try words.word()
        return switch word {
        case "done": .done
        case "job": .answered(.jobsActivated([job(Key(Int64(try words.number())))]))
        case "misdirected": .misdirected(reason: words.text())
        case "refused": .refused(reason: words.text())
        case "unknown": .unknown(reason: words.text())
        case "created": .unknown(reason: "its end is not known", instance: Key(Int64(try words.number())))
        default: throw words.unreadable()
        }
    }

    private static func job(_ key: Key) -> Answer.ActivatedJob {
        Answer.ActivatedJob(
            key: key,
            type: "t",
            processInstanceKey: Key(1),
            rootProcessInstanceKey: Key(1),
            definitionKey: Key(2),
            processID: "p",
            version: 1,
            elementID: "e",
            elementInstanceKey: Key(3),
            customHeaders: [],
            worker: "w",
            retries: 3,
            deadline: 0,
            variables: VariableDocument(),
            tenantID: defaultTenantID,
            tags: [],
            priority: 0,
            businessID: nil,
            lease: nil,
            activation: 1
        )
    }

    private static func text(_ outcome: RequestOutcome) -> String {
        switch outcome {
        case .answered(.done): "done"
        case .answered(let answer):
            answer.activatedJobs.map { $0.isEmpty ? "no jobs" : "\($0.count) jobs" } ?? "\(answer)"
        case .refused(let reason): "refused: \(reason)"
        case .misdirected(let reason): "misdirected: \(reason)"
        case .unknown(let reason, let instance):
            "unknown: \(reason)" + (instance.map { ", but it created \($0.rawValue)" } ?? "")
        case .failed(let reason): "failed: \(reason)"
        case .impossible(let reason), .tooEarly(let reason): "impossible: \(reason)"
        }
    }

    private static func text(_ action: RequestsAction) -> String {
        switch action {
        case .submit(let caller, let request):
            "submit \(text(request.request.id)) for \(caller)"
                + (request.waitsUntil.map { ", which waits for jobs until \($0)" } ?? "")
        case .changeMembers(let id, _): "change members, \(text(id))"
        case .chooseState(let id, let node): "choose the state of \(node), \(text(id))"
        case .transferLeadership(let node): "hand over to \(node.map { "node \($0)" } ?? "anybody")"
        case .schedule(let command): "schedule \(command.content.mark.id)"
        case .pass(let command, let node): "pass \(command.content.mark.id) to \(node)"
        case .wake(let node): "wake \(node)"
        case .abandon(let id): "abandon \(text(id))"
        case .takeBack(let command): "take back \(command.content.mark.id)"
        case .ask(let id): "ask for read \(id.rawValue)"
        case .forward(let caller, let forwardID, let node, let operation):
            "forward \(text(operation.id)) for \(caller) to \(node), journey \(forwardID), "
                + "\(operation.timeout) ms left, "
                + "open from \(operation.lowestOpen)"
        case .dismiss(let id, let node): "dismiss \(text(id)) at \(node)"
        case .withdraw(let caller): "withdraw \(caller)"
        case .answer(let caller, let outcome): "answer \(caller): \(text(outcome))"
        case .letRead(let caller, let may): may ? "let \(caller) read" : "do not let \(caller) read"
        }
    }
}
