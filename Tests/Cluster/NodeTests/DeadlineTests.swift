import Basics
import Foundation
import ProcessEngine
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization
import System
import Testing

@testable import Node

/// A group whose thread is held up by its disk: nobody takes what arrives.
@Suite(.timeLimit(.minutes(10))) struct DeadlineTests {
    private let runner = GroupRunner(
        group: 1,
        node: NodeID(1),
        link: nil,
        clock: NodeClock(),
        logger: .silent
    )

    init() {
        let members = ClusterConfiguration(voters: [NodeID(1)])
        runner.requests.notify(.seen(leader: NodeID(1), members))
    }

    private func command(bytes: Int = 2) -> Command {
        let variables = VariableDocument([.init(name: "v", value: Array(repeating: 0x31, count: bytes))])
        return .publishMessage(.init(name: "m", variables: variables))
    }

    private func request(_ number: Int, bytes: Int = 2) -> SubmittedRequest {
        SubmittedRequest(request: RequestedCommand(id: .client("r\(number)"), command: command(bytes: bytes)))
    }

    @Test func `callers and reads are told in time while the disk hangs`() async {
        let ticker = RequestTicker(runners: [runner])
        ticker.start()
        let begin = ContinuousClock.now

        async let isRead = runner.requests.passReadBarrier(timeout: .milliseconds(200))
        let answer = await runner.requests.ask(.command(command()), timeout: .milliseconds(300))

        #expect(answer == .unknown(reason: "no answer came within the time the caller waits"))
        #expect(await isRead == false)
        // Without a thread of its own it would never come; other tests may take all processors for a while.
        #expect(ContinuousClock.now - begin < .seconds(30))
        ticker.stop()
    }

    @Test func `what waits for a hung disk is bounded in number`() async {
        for number in 0..<ReplicaInbox.inputLimit { #expect(runner.post(.submitted(request(number)))) }

        let answer = await runner.requests.ask(.command(command()), timeout: .seconds(60))

        guard case .refused(let reason) = answer else { return #expect(Bool(false), "\(answer)") }
        #expect(reason.contains("too much is waiting"))
        #expect(runner.post(.tick), "what the node itself says is never turned away")
        _ = runner.mailbox.takeArrived()
        #expect(runner.post(.submitted(request(-2))))
    }

    @Test func `a caller whose task is cancelled waits no more, and the replica is told`() async {
        let runner = runner
        let poll = Command.activateJobs(.init(type: "t", worker: "w", timeoutMilliseconds: 1, limit: 1))
        let task = Task { await runner.requests.ask(.command(poll), waits: .seconds(600), timeout: .seconds(600)) }
        // Whether it has begun by now or not.
        task.cancel()

        #expect(await task.value == .answered(.jobsActivated([])))
        let told = runner.mailbox.takeArrived()
        guard case .submitted(let request)? = told.first, case .abandoned(request.request.id)? = told.last else {
            return #expect(Bool(false), "\(told)")
        }
    }

    @Test func `nobody waits at a node that has stopped`() async {
        let runner = runner
        let command = command()
        async let waiting = runner.requests.ask(.command(command), timeout: .seconds(600))
        while runner.mailbox.takeArrived().isEmpty { await Task.yield() }
        runner.stop()

        #expect(await waiting == .unknown(reason: "the server stopped before the answer came"))
        let late = await runner.requests.ask(.command(command), timeout: .seconds(600))
        #expect(late == .refused(reason: "the server is stopping"))
        #expect(await runner.requests.passReadBarrier(timeout: .seconds(600)) == false)
    }

    @Test func `what waits for a hung disk is bounded in bytes`() {
        var inbox = ReplicaInbox()
        var taken = 0
        while taken < 1_000, inbox.append(.submitted(request(taken, bytes: 1 << 20))) { taken += 1 }
        #expect(taken == (ReplicaInbox.byteLimit >> 20) - 1)
        #expect(inbox.takeAll().count == taken)
        let isTaken = inbox.append(.submitted(request(0, bytes: ReplicaInbox.byteLimit * 2)))
        #expect(isTaken, "one always goes")
    }
}
