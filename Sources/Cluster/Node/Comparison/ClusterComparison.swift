import Basics
import ClusterTransport
import Comparison
import Gateway
import RaftCore
import Records
import ReplicaCore
import StateMachine
import Synchronization

/// Runs the latest state comparison that an operator requested on this node, and keeps its result.
final class ClusterComparison: Sendable {
    private struct State {
        var view: ComparisonView?
        var task: Task<Void, Never>?
    }

    private static let pause = Duration.milliseconds(100)
    /// A member that does not respond within this time is left out.
    private static let patience = Duration.seconds(10)

    private let state = Mutex(State())
    private let node: NodeID
    private let groups: NodeGroups
    /// Nil for a single server.
    private let link: ClusterLink?
    /// Answers the queries addressed to this node.
    private let own: ComparisonAnswers

    init(node: NodeID, groups: NodeGroups, link: ClusterLink?, own: ComparisonAnswers) {
        self.node = node
        self.groups = groups
        self.link = link
        self.own = own
    }

    var view: ComparisonView? { state.withLock { $0.view } }

    /// Starts a comparison, unless one is running.
    func begin(_ request: ComparisonRequest) -> RequestOutcome {
        guard link != nil else {
            return .impossible(reason: "this server runs alone: there is no other state to compare its own with")
        }
        let known = groups.views.map(\.view.membership.configuration)
        for node in request.nodes where !known.contains(where: { $0.allMembers.contains(NodeID(node)) }) {
            return .impossible(reason: "node \(node) is no member; 'thalweg cluster members' lists them")
        }
        let isBegun = state.withLock { state in
            guard state.view?.isRunning != true else { return false }
            state.view = ComparisonView(id: request.id)
            state.task = Task { [self] in
                await run(request)
                update { $0.isRunning = false }
            }
            return true
        }
        return isBegun
            ? .done : .refused(reason: "node \(node) is comparing already; try again when it has ended")
    }

    private func update(_ body: @Sendable (inout ComparisonView) -> Void) {
        state.withLock { state in
            guard var view = state.view else { return }
            body(&view)
            state.view = view
        }
    }

    func stop() { state.withLock { $0.task }?.cancel() }

    private func run(_ request: ComparisonRequest) async {
        let deadline = ContinuousClock.now + request.timeout
        for runner in groups.all {
            update { $0.group = runner.group }
            let result = await compare(runner, request, until: deadline)
            update { $0.results.append(GroupComparison(group: runner.group, result: result)) }
        }
    }

    private func compare(
        _ runner: GroupRunner,
        _ request: ComparisonRequest,
        until deadline: ContinuousClock.Instant
    ) async -> ComparisonResult {
        let group = runner.group
        let members = runner.topology.members
        let voters = members.allVoters.map(\.rawValue)
        var limits = StateComparison.Limits()
        limits.shownRows = request.rows
        let named = request.nodes.filter { !groups.placement.isInUse || members.allMembers.contains(NodeID($0)) }
        // If the named nodes do not share the group, compare its voters instead.
        let nodes = named.isEmpty || named.count < min(2, request.nodes.count) ? voters : named
        var comparison = StateComparison(nodes: nodes, voters: voters.count, limits: limits)
        let session = UInt64.random(in: 1 ... .max)
        for round in 0... {
            if let result = comparison.result {
                _ = await ask(nodes.map { .init(node: $0, question: .finish) }, group, session)
                update { $0.rows = 0 }
                return result
            }
            if Task.isCancelled || ContinuousClock.now >= deadline {
                comparison.giveUp("it was not done after \(request.timeout / .seconds(1)) seconds")
                continue
            }
            if round > 0, comparison.isWaiting { try? await Task.sleep(for: Self.pause) }
            comparison.answered(await ask(comparison.questions, group, session))
            let (step, rows) = comparison.progress
            update {
                $0.step = step
                $0.rows = rows
            }
        }
        preconditionFailure("the rounds have no end")
    }

    /// Queries the members concurrently.
    private func ask(
        _ requests: [StateComparison.Request],
        _ group: GroupID,
        _ session: UInt64
    ) async -> [(node: UInt64, answer: ComparisonAnswer)] {
        await withTaskGroup(of: (UInt64, ComparisonAnswer).self) { tasks in
            for request in requests {
                tasks.addTask {
                    let node = NodeID(request.node)
                    if node == self.node {
                        return (request.node, await self.own.answer(request.question, group, session))
                    }
                    let asked = ComparisonPeerRequest(group: group, session: session, question: request.question)
                    do {
                        let link = self.link
                        let bytes = try await link?.request(asked.encoded(), to: node, timeout: Self.patience)
                        return (request.node, try asked.answer(decoding: bytes ?? []))
                    } catch {
                        return (request.node, .failed("it did not answer: \(error)"))
                    }
                }
            }
            var answers: [(node: UInt64, answer: ComparisonAnswer)] = []
            for await (node, answer) in tasks { answers.append((node, answer)) }
            return answers.sorted { $0.node < $1.node }
        }
    }
}

/// A question of the node that runs a comparison.
struct ComparisonPeerRequest: PeerRequest {
    static let kind: UInt8 = 9

    let group: GroupID
    let session: UInt64
    let question: ComparisonQuestion

    func write(to writer: inout ByteWriter) {
        writer.write(session)
        question.write(to: &writer)
    }

    func write(answer: ComparisonAnswer, to writer: inout ByteWriter) {
        PeerProtocol.writeVersion(to: &writer)
        answer.write(to: &writer)
    }

    func answer(from reader: inout ByteReader) throws -> ComparisonAnswer {
        try PeerProtocol.checkVersion(of: "an answer", &reader)
        return try ComparisonAnswer(from: &reader)
    }
}

extension ComparisonPeerRequest {
    init(from reader: inout ByteReader, group: GroupID) throws {
        self.init(group: group, session: try reader.unsigned(), question: try ComparisonQuestion(from: &reader))
    }
}
