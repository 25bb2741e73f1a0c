package import Basics
package import Records

/// An alarm, from when it was last raised. It is kept after it has cleared, until its slot is needed.
package struct AlarmRecord: Hashable, Sendable {
    /// The finding's id.
    package var name = ""
    /// As last reported, but with the highest severity so far, so that every channel that got it also gets its
    /// clearing.
    package var finding = Finding.blank
    /// False while the problem is gone and the alarm waits to see whether it comes back.
    package var isPresent = true
    /// Whether one node raised it on its own, because the cluster could not record it.
    package var isWithoutQuorum = false
    /// How often the problem has appeared.
    package var count: Int64 = 1
    /// Increases with each change that is notified: raised, escalated, cleared.
    package var revision: Int64 = 1
    package var firstSeenAt: GroupTime = 0
    package var lastSeenAt: GroupTime = 0
    package var acknowledgedAt: GroupTime?
    package var clearedAt: GroupTime?
    /// Whether it was muted before any notification, and stayed so. While it is open, only a larger alarm counts;
    /// silences and acknowledgements do when it clears.
    package var wasMuted = false
    /// The last notification that each channel has accepted.
    package var deliveries: [AlarmDelivery] = []

    package var isOpen: Bool { clearedAt == nil }

    package func delivery(to channel: String) -> AlarmDelivery? { deliveries.first { $0.channel == channel } }

    /// Whether the delivery is about this alarm since it was last raised, and newer than the one on record.
    package func lacks(_ delivery: AlarmDelivery) -> Bool {
        guard delivery.raisedAt == firstSeenAt, delivery.revision <= revision else { return false }
        guard let known = self.delivery(to: delivery.channel) else { return true }
        return (known.revision, known.reminder) < (delivery.revision, delivery.reminder)
    }
}

extension AlarmRecord {
    /// Whether a record that was decoded keeps the bounds of one that was made here.
    package var isWellFormed: Bool {
        finding.isWellFormed && name == finding.id && deliveries.count <= AlarmRegistry.channelLimit
            && Set(deliveries.map(\.channel)).count == deliveries.count
    }

    /// Takes note of what channels have heard from another record of this alarm. A channel whose last notification
    /// contradicts this record is then owed another.
    mutating func learnDeliveries(of other: AlarmRecord) {
        for told in other.deliveries where Finding.isName(told.channel) {
            let isLatest = told.revision >= other.revision
            let saidOpen = other.isOpen || !isLatest
            if let index = deliveries.firstIndex(where: { $0.channel == told.channel }) {
                guard deliveries[index].sentAt <= told.sentAt else { continue }
                deliveries[index].sentAt = told.sentAt
                if saidOpen != isOpen, deliveries[index].revision == revision { revise(for: index) }
            } else if saidOpen, deliveries.count < AlarmRegistry.channelLimit {
                var delivery = AlarmDelivery(of: self, to: told.channel, at: told.sentAt)
                // Before this record began, the channel may have heard the end of an earlier one.
                let isSame = isLatest && other.finding.severity >= finding.severity && told.sentAt >= firstSeenAt
                if !isOpen || !isSame { delivery.revision = 0 }
                deliveries.append(delivery)
            }
        }
    }

    /// Makes one delivery out of date. The next needs a new revision, or receivers would drop it as a repetition.
    mutating func revise(for stale: Int) {
        for index in deliveries.indices where index != stale && deliveries[index].revision == revision {
            deliveries[index].revision &+= 1
        }
        revision &+= 1
    }
}

extension AlarmRecord: Record {
    package static let table = Table(number: 130, name: "alarm", key: ["alarmId"])
    package static let blank = AlarmRecord()
    package var id: TextID { TextID(name) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("alarmId", &name)
        try finding.fields(&visitor)
        try visitor.field("present", &isPresent)
        try visitor.field("noQuorum", &isWithoutQuorum)
        try visitor.field("count", &count)
        try visitor.field("revision", &revision)
        try visitor.field("firstSeen", &firstSeenAt)
        try visitor.field("lastSeen", &lastSeenAt)
        try visitor.field("acknowledgedAt", &acknowledgedAt)
        try visitor.field("clearedAt", &clearedAt)
        try visitor.field("muted", &wasMuted)
        try visitor.packed("deliveries", &deliveries)
    }
}

/// One notification about one alarm on one channel.
package struct AlarmDelivery: Hashable, Sendable, FieldCoded {
    package static let blank = AlarmDelivery(of: .blank, to: "", at: 0)

    package var channel: String
    package var raisedAt: GroupTime
    /// 0 if the channel has heard that the alarm is open, but not from this record.
    package var revision: Int64
    /// How often this revision was sent before.
    package var reminder: Int64
    package var sentAt: GroupTime

    /// The channel's next notification about the alarm.
    package init(of alarm: AlarmRecord, to channel: String, at time: GroupTime) {
        self.channel = channel
        raisedAt = alarm.firstSeenAt
        revision = alarm.revision
        reminder = alarm.delivery(to: channel).map { $0.revision == alarm.revision ? $0.reminder &+ 1 : 0 } ?? 0
        sentAt = time
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("channel", &channel)
        try visitor.field("raisedAt", &raisedAt)
        try visitor.field("revision", &revision)
        try visitor.field("reminder", &reminder)
        try visitor.field("sentAt", &sentAt)
    }
}
