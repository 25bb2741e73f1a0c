package import Records

/// What a node keeps outside the replicated state, so that channels hear the end of an alarm also after a restart or a
/// takeover.
package struct AlarmMemory: Hashable, Sendable {
    /// The alarms and notifications that the cluster may not know.
    package var unsubmitted: [AlarmRecord]
    /// The cluster's alarms that channels have heard of.
    package var notified: [AlarmRecord]

    package init(unsubmitted: [AlarmRecord] = [], notified: [AlarmRecord] = []) {
        self.unsubmitted = unsubmitted
        self.notified = notified
    }

    /// The site that has taken over may lack any of them.
    package var afterTakeover: AlarmMemory { AlarmMemory(unsubmitted: unsubmitted + notified) }
}

extension AlarmMemory: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(list: unsubmitted)
        writer.write(list: notified)
    }

    package init(from reader: inout ByteReader) throws {
        unsubmitted = try reader.list { try AlarmRecord(from: &$0) }
        notified = try reader.list { try AlarmRecord(from: &$0) }
    }
}
