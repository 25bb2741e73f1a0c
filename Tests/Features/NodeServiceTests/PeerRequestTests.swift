import Basics
import Gateway
import Records
import StateMachine
import Testing

@testable import IdentityFeature
@testable import Node
@testable import ObjectsFeature
@testable import ProcessesFeature
@testable import RunnersFeature
@testable import SubscriptionsFeature

@Suite struct PeerRequestTests {
    private func check<Request: PeerRequest & Equatable>(_ request: Request, beginsWith head: [UInt8]) throws {
        let bytes = request.encoded()
        #expect(bytes.starts(with: head))
        #expect(try Request(decoding: bytes) == request)
        #expect(throws: DecodingFailure.self) { try Request(decoding: bytes + [0]) }
    }

    @Test func `requests of features keep their version, kind and group, and come over as they were sent`() throws {
        try check(ConfirmIdentities(), beginsWith: [2, 70, 0])
        try check(ChangesRequest(group: 3, after: LogIndex(5)), beginsWith: [2, 80, 3])
        try check(ChunkRequest.handOver, beginsWith: [2, 90, 0, 3])
        try check(LogPartsRequest(key: 7), beginsWith: [2, 160, 0])
        try check(LogPartRequest(name: "1-7-1-0", start: 9), beginsWith: [2, 161, 0])
    }

    @Test func `requests for a node's figures and log keep their bytes`() {
        #expect(FiguresRequest().encoded() == [2, 81, 0])
        #expect(RecentLogRequest(after: 12).encoded() == [2, 82, 0, 24])
    }

    private func check<Request: PeerRequest>(_ request: Request, answer: Request.Answer, is bytes: [UInt8]) throws
    where Request.Answer: Equatable {
        #expect(request.encoded(answer: answer) == bytes)
        #expect(try request.answer(decoding: bytes) == answer)
    }

    @Test func `answers keep the bytes that earlier releases read`() throws {
        try check(ConfirmIdentities(), answer: true, is: [1])
        try check(ChangesRequest(group: 3, after: nil), answer: [], is: [0])
        try check(ChunkRequest.round, answer: .success([]), is: [2, 0, 0])
        try check(ChunkRequest.round, answer: .failure(.diskFull("a")), is: [2, 1, 1, 97])
        try check(FiguresRequest(), answer: NodeResources(startTime: 3), is: [6, 0, 0, 0, 0, 0])
        let line = LogLine(number: 1, level: "a", text: "b")
        try check(RecentLogRequest(after: 0), answer: [line], is: [1, 2, 1, 97, 1, 98])
        try check(SkipRequest(subscription: Key(1), eventID: nil), answer: "ab", is: [97, 98])
        try check(SkipRequest(subscription: Key(1), eventID: nil), answer: nil, is: [])
    }

    @Test func `an answer may have more bytes than this release reads, but not fewer`() throws {
        #expect(try ConfirmIdentities().answer(decoding: [1, 7]))
        #expect(throws: DecodingFailure.self) { try ConfirmIdentities().answer(decoding: []) }
    }
}
