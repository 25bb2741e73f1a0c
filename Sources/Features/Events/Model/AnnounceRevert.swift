package import Basics
import JSON
package import Records
package import StateMachine

/// Publishes `stream.restored` for a revert, which the cluster learns of only while it runs. It records no
/// `StreamFork`, because the events since the revert have been read, and must keep their ids.
package struct AnnounceRevert: CommandKind, FieldCoded {
    package static let number: UInt16 = 2_100
    package static let name = "ANNOUNCE_REVERT"
    package static let since: FeatureLevel = 6
    package static let blank = Self(CloudEvent())

    private var content: [UInt8]

    package init(_ event: CloudEvent) {
        var writer = ByteWriter()
        event.write(to: &writer)
        content = writer.bytes
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.blob("content", &content)
    }

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "the announcement of a revert") }
    /// It may be repeated, so it needs no receipt.
    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        func keptPositions(_ content: [UInt8]) throws -> JSONValue? {
            var reader = ByteReader(content)
            let event = try CloudEvent(from: &reader)
            return event.type == CloudEvent.restoredType
                ? (try? JSONParser.parse(event.data))?.objectValue?["kept"] : nil
        }
        guard let kept = try? keptPositions(content) else { throw Rejection(.invalidArgument, "That is no revert") }
        // Each node's backups and the lake find the same revert, and do so again after a restart.
        let rows = try transaction.state.rows(ClusterEventRecord.self).scan(limit: .max)
        guard try !rows.contains(where: { try keptPositions($0.content) == kept }) else { return .done }
        let id = Key((rows.last?.id.rawValue ?? 0) + 1)
        try transaction.emit(ClusterEventKept(ClusterEventRecord(id: id, time: transaction.now, content: content)))
        return .done
    }
}
