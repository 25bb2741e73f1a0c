package import Basics
package import Records

/// A request from one node to another, with the forms of both directions.
package protocol PeerRequest: Sendable {
    /// `Void` and what is `BinaryCodable` need no code for their form.
    associatedtype Answer: Sendable

    /// Never reused, because nodes of different releases talk to each other. `ForwardedRequest.kinds` are taken.
    static var kind: UInt8 { get }
    /// The group that it concerns. Defaults to group 0.
    var group: GroupID { get }

    func write(to writer: inout ByteWriter)
    init(from reader: inout ByteReader, group: GroupID) throws

    func write(answer: Answer, to writer: inout ByteWriter)
    /// Bytes that it leaves are ignored, so a later release may append some.
    func answer(from reader: inout ByteReader) throws -> Answer
}

/// A request that has no fields.
package protocol EmptyPeerRequest: PeerRequest {
    init()
}

extension EmptyPeerRequest {
    package func write(to writer: inout ByteWriter) {}
    package init(from reader: inout ByteReader, group: GroupID) { self.init() }
}

extension PeerRequest where Answer: BinaryCodable {
    package func write(answer: Answer, to writer: inout ByteWriter) { answer.write(to: &writer) }
    package func answer(from reader: inout ByteReader) throws -> Answer { try Answer(from: &reader) }
}

extension PeerRequest where Answer == Void {
    package func write(answer: Void, to writer: inout ByteWriter) {}
    package func answer(from reader: inout ByteReader) {}
}

extension PeerRequest {
    package var group: GroupID { .cluster }

    package func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 512)
        PeerProtocol.writeVersion(to: &writer)
        writer.write(Self.kind)
        writer.write(group)
        write(to: &writer)
        return writer.bytes
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        var reader = ByteReader(bytes)
        try PeerProtocol.checkVersion(of: "a request", &reader)
        guard try reader.byte() == Self.kind else { throw DecodingFailure("Expected a request of kind \(Self.kind)") }
        let group = try reader.group()
        try self.init(from: &reader, group: group)
        guard reader.isAtEnd else { throw DecodingFailure("There are extra bytes after the request") }
    }

    package func encoded(answer: Answer) -> [UInt8] {
        var writer = ByteWriter()
        write(answer: answer, to: &writer)
        return writer.bytes
    }

    package func answer(decoding bytes: [UInt8]) throws -> Answer {
        var reader = ByteReader(bytes)
        return try answer(from: &reader)
    }
}

extension ByteReader {
    /// All that is left, for an answer that has no length before it.
    package mutating func rest() throws -> [UInt8] {
        let start = position
        try skip(remaining)
        return Array(consumed(since: start))
    }
}

/// The version that requests between nodes, and most answers, begin with.
package enum PeerProtocol {
    static let version: UInt8 = 2

    package static func writeVersion(to writer: inout ByteWriter) { writer.write(version) }

    package static func checkVersion(of what: String, _ reader: inout ByteReader) throws {
        let found = try reader.byte()
        guard found == version else {
            throw DecodingFailure("Cannot read \(what) in format \(found): this release reads \(version)")
        }
    }
}
