package import Basics
import StateMachine

/// An alarm as shown to users and other systems.
package struct AlarmView: Hashable, Sendable {
    package let record: AlarmRecord
    package let state: AlarmState

    package init(_ record: AlarmRecord, in registry: AlarmRegistry, at now: GroupTime) {
        self.record = record
        state = registry.state(of: record, at: now)
    }

    package var finding: Finding { record.finding }
}

/// One message for one channel.
package struct AlarmNotice: Hashable, Sendable {
    package let channel: String
    /// The most urgent first. Several make a summary; a dead man's ping has none.
    package let alarms: [AlarmView]
    /// Whether the sender has no quorum, and reports only its own view.
    package let isWithoutQuorum: Bool

    /// Those that a summary names. It counts the rest.
    package var listed: ArraySlice<AlarmView> { alarms.prefix(20) }

    /// Follows from replicated state alone: the same for every attempt, by whichever node.
    package var id: String {
        let parts = alarms.map { alarm in
            let delivery = AlarmDelivery(of: alarm.record, to: channel, at: 0)
            return "\(alarm.record.name) \(delivery.raisedAt) \(delivery.revision) \(delivery.reminder)"
        }
        let hash = StableHash.of(Array(([channel] + parts).joined(separator: "\n").utf8))
        return "msg_" + String(UInt64(bitPattern: hash), radix: 16)
    }

    /// What `thalweg alarms test` sends.
    package static func test(channel: String, node: NodeID, at now: GroupTime) -> AlarmNotice {
        var record = AlarmRecord.blank
        record.finding = AlarmKind.test.finding(.info, node.source, "This is a test of the channel '\(channel)'.")
        record.name = record.finding.id
        (record.firstSeenAt, record.lastSeenAt) = (now, now)
        let alarm = AlarmView(record, in: AlarmRegistry(), at: now)
        return AlarmNotice(channel: channel, alarms: [alarm], isWithoutQuorum: false)
    }
}

extension AlarmRegistry {
    /// All alarms: open ones first, then by severity, then causes before inhibited and resolved alarms, then by name.
    package func views(at now: GroupTime, where isWanted: (AlarmRecord) -> Bool) -> [AlarmView] {
        func rank(_ alarm: AlarmRecord) -> Int {
            let urgency = !alarm.isPresent ? 0 : alarm.finding.inhibitedBy == nil ? 2 : 1
            return (alarm.isOpen ? 0 : 100) - 10 * Int(alarm.finding.severity.rawValue) - urgency
        }
        return alarms.filter(isWanted).sorted { (rank($0), $0.name) < (rank($1), $1.name) }
            .map { AlarmView($0, in: self, at: now) }
    }
}
