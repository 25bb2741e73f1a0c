import Identifiers
import Node
import Records
import Testing

@testable import IdentityFeature
@testable import ObjectsFeature
@testable import ProcessesFeature
@testable import RunnersFeature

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
}
