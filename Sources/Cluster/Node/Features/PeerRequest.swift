package import ClusterTransport
package import Identifiers
package import Records

/// A request from a node service to the same service on another node.
package protocol PeerRequest: Sendable {
    /// Never reused, because nodes of different releases talk to each other. `ForwardedRequest` has the node's own.
    static var kind: UInt8 { get }
    /// The group that it concerns. Defaults to group 0.
    var group: GroupID { get }

    func write(to writer: inout ByteWriter)
    init(from reader: inout ByteReader, group: GroupID) throws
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
}

/// Answers one kind of `PeerRequest`.
package struct PeerHandler: Sendable {
    let kind: UInt8
    /// Throws for a request that cannot be decoded.
    let handle: @Sendable (IncomingRequest) throws -> Void

    /// - Parameter answer: runs on the transport's thread, so anything slow belongs in a task.
    package init<Request: PeerRequest>(
        _ type: Request.Type,
        answer: @escaping @Sendable (Request, IncomingRequest) -> Void
    ) {
        kind = Request.kind
        handle = { answer(try Request(decoding: $0.payload), $0) }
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
