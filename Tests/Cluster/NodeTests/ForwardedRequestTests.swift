import Basics
import Comparison
import ProcessEngine
import RaftCore
import ReplicaCore
import StateMachine
import TestCatalogue
import Testing

@testable import Node

@Suite struct ForwardedRequestTests {
    @Test func `requests come over as they were sent`() throws {
        let command = Command.cancelInstance(Key(5))
        let gateway = GatewayID(.results, incarnation: .max)
        let requests: [ForwardedRequest] = [
            .toLeader(
                group: 1,
                ForwardedLeaderRequest(
                    id: .gateway(gateway, sequence: 9),
                    operation: .command(command),
                    lowestOpen: 8,
                    waits: 5,
                    timeout: 6
                )
            ),
            .toLeader(
                group: 0,
                ForwardedLeaderRequest(id: .client(tenantID: "t", key: "k"), operation: .command(command), timeout: 1)
            ),
            .schedule(group: 1, .returnJob(Key(4), activation: 3)),
            .toLeader(
                group: 1,
                ForwardedLeaderRequest(
                    id: .gateway(gateway, sequence: 1),
                    operation: .changeMembers(.leaveJoint),
                    timeout: 7
                )
            ),
            .toLeader(
                group: 1,
                ForwardedLeaderRequest(
                    id: .gateway(gateway, sequence: 2),
                    operation: .chooseState(NodeID(3)),
                    timeout: 7
                )
            ),
            .toLeader(
                group: 1,
                ForwardedLeaderRequest(
                    id: .gateway(gateway, sequence: 3),
                    operation: .transferLeadership(to: NodeID(2)),
                    timeout: 7
                )
            ),
            .toLeader(
                group: 0,
                ForwardedLeaderRequest(
                    id: .gateway(gateway, sequence: 4),
                    operation: .transferLeadership(to: nil),
                    timeout: 7
                )
            ),
        ]
        for request in requests {
            #expect(try ForwardedRequest(decoding: request.encoded(), by: .installed) == request)
            #expect(ForwardedRequest.kinds.contains(request.encoded()[1]))
        }
    }

    @Test func `the requests of the node itself keep their released forms`() throws {
        func check<Request: PeerRequest>(_ request: Request, is bytes: [UInt8]) throws {
            #expect(request.encoded() == bytes)
            #expect(try Request(decoding: bytes).encoded() == bytes)
        }
        try check(SignOfLife(), is: [2, 187, 0])
        try check(MembershipRequest(), is: [2, 110, 0])
        try check(WakeNotice(group: 3), is: [2, 188, 3])
        try check(SnapshotFailureNotice(group: 3), is: [2, 4, 3])
        try check(SnapshotAnnouncement(group: 2, draft: [8, 9]), is: [2, 13, 2, 2, 8, 9])
        try check(CrashExchange(records: []), is: [2, 5, 0, 0])
        #expect(CrashExchange(records: []).encoded(answer: []) == [2, 5, 0, 0])
        #expect(SnapshotFailureNotice(group: 3).encoded(answer: PeerReceipt()) == ForwardedAnswer.encode(.done))

        let question = ComparisonQuestion.values(table: "job", keys: [RowKey([.integer(7)])])
        let sent = ComparisonPeerRequest(group: 1, session: .max, question: question)
        let read = try ComparisonPeerRequest(decoding: sent.encoded())
        #expect(read.group == 1 && read.session == .max && read.question == question)
    }

    @Test func `only large commands are decoded on another thread`() {
        func publication(bytes: Int) -> [UInt8] {
            let value = [UInt8](repeating: UInt8(ascii: "1"), count: bytes)
            let variables = VariableDocument([.init(name: "value", value: value)])
            let command = Command.publishMessage(
                .init(name: "go", correlationKey: "c", timeToLiveMilliseconds: 0, variables: variables)
            )
            let operation = ForwardedLeaderRequest(
                id: .client(tenantID: "t", key: "k"),
                operation: .command(command),
                timeout: 1
            )
            return ForwardedRequest.toLeader(group: 1, operation).encoded()
        }
        let other = SnapshotAnnouncement(group: 1, draft: Array(repeating: 7, count: 5_000)).encoded()

        #expect(ForwardedRequest.isLargeCommand(publication(bytes: 5_000)))
        #expect(!ForwardedRequest.isLargeCommand(publication(bytes: 10)))
        #expect(!ForwardedRequest.isLargeCommand(other))
    }

    @Test func `answers come over as they were given`() throws {
        let answers: [RequestOutcome] = [
            .answered(.resultLost(Key(3))), .unknown(reason: "r", instance: Key(2)), .unknown(reason: "r"), .done,
            .refused(reason: "a"), .misdirected(reason: "b"), .failed(reason: "c"),
        ]
        let compared = ComparisonAnswer.rows(
            [RowChecksum(key: RowKey([.text("k")]), sum: StateDigest(high: 1))],
            isComplete: true
        )
        let asked = ComparisonPeerRequest(group: 1, session: 1, question: .check)
        #expect(try asked.answer(decoding: asked.encoded(answer: compared)) == compared)
        for answer in answers {
            #expect(try ForwardedAnswer.decode(ForwardedAnswer.encode(answer), by: .installed) == answer)
        }
    }
}
