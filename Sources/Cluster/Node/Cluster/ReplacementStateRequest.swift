import Basics
import RaftCore
import Records
import ReplicaCore
import StateMachine

/// The sender needs a replacement for its state of a group.
struct ReplacementStateRequest: PeerRequest {
    static let kind: UInt8 = 6

    let group: GroupID
    let wanted: StateRequest

    func write(to writer: inout ByteWriter) {
        writer.write(wanted.atLeast)
        writer.write(wanted.source.rawValue)
    }

    func write(answer: StateResponse, to writer: inout ByteWriter) { writer.append(contentsOf: answer.encoded()) }

    func answer(from reader: inout ByteReader) throws -> StateResponse { try StateResponse(decoding: reader.rest()) }
}

extension ReplacementStateRequest {
    init(from reader: inout ByteReader, group: GroupID) throws {
        let index = try reader.logIndex()
        let source = try reader.byte()
        guard let source = StateRequest.Source(rawValue: source) else {
            throw DecodingFailure("Expected a source of the state of 0 or 1, but got \(source)")
        }
        self.init(group: group, wanted: StateRequest(atLeast: index, from: source))
    }
}

/// The wire format. The payload of `here` is a `SnapshotOffer`.
extension StateResponse {
    func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 64)
        PeerProtocol.writeVersion(to: &writer)
        switch self {
        case .here(let bytes):
            writer.write(UInt8(0))
            writer.write(bytes)
        case .notYet: writer.write(UInt8(1))
        case .notLeader: writer.write(UInt8(2))
        }
        return writer.bytes
    }

    /// - Throws: `DecodingFailure`.
    init(decoding bytes: [UInt8]) throws {
        var reader = ByteReader(bytes)
        try PeerProtocol.checkVersion(of: "an answer", &reader)
        switch try reader.byte() {
        case 0: self = .here(try reader.byteArray())
        case 1: self = .notYet
        case 2: self = .notLeader
        case let other: throw DecodingFailure("Unknown kind of answer: \(other)")
        }
        guard reader.isAtEnd else { throw DecodingFailure("There are extra bytes after the answer") }
    }
}
