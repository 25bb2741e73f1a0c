import Basics
import ProcessEngine
import Records
import ReplicaCore
import TestCatalogue
import Testing

@testable import Node

@Suite struct StateResponseTests {
    @Test(arguments: [.here([1, 2, 3]), .here([]), .notYet, .notLeader] as [StateResponse])
    func `an answer is read as it was written, and half of it is refused`(_ reply: StateResponse) throws {
        let bytes = reply.encoded()

        #expect(try StateResponse(decoding: bytes) == reply)
        for count in 0..<bytes.count {
            #expect(throws: DecodingFailure.self) { try StateResponse(decoding: Array(bytes[..<count])) }
        }
        #expect(throws: DecodingFailure.self) { try StateResponse(decoding: bytes + [0]) }
    }

    @Test func `what another release may say is refused, not misread`() {
        #expect(throws: DecodingFailure.self) { try StateResponse(decoding: [ForwardedRequest.version, 3]) }
        #expect(throws: DecodingFailure.self) { try StateResponse(decoding: [ForwardedRequest.version + 1, 1]) }
    }

    @Test func `the wish for a state is read as it was written`() throws {
        let wish = StateRequest(atLeast: LogIndex(1 << 60), from: .leader)
        let read = try ReplacementStateRequest(decoding: ReplacementStateRequest(group: 1, wanted: wish).encoded())
        #expect(read.group == 1 && read.wanted == wish)
    }
}
