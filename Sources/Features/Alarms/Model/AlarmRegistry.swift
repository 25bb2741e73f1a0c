package import Basics
package import Records
import StateMachine

package enum AlarmState: String, Hashable, Sendable {
    case raised
    /// Somebody is handling it. There are no reminders unless it escalates.
    case acknowledged
    /// By a silence, or by a larger alarm that inhibits it.
    case silenced
    case cleared
}

/// All alarms, silences and their history as one small value, with the rules by which they change. The cluster keeps
/// one in group 0; a node without a quorum continues with a copy.
package struct AlarmRegistry: Hashable, Sendable {
    package static let alarmLimit = 600
    package static let silenceLimit = 100
    package static let historyLimit = 1_000
    package static let channelLimit = 16
    /// Milliseconds before an alarm is sent. This lets a site's alarm catch up with those of its nodes, and turns a
    /// burst into one summary.
    package static let gatherTime: Int64 = 1_000
    private static let commentBytes = 500
    /// An alarm that is raised again within this many milliseconds keeps its count.
    private static let relapse: Int64 = 600_000

    /// By name.
    package private(set) var alarms: [AlarmRecord] = []
    package private(set) var silences: [SilenceRecord] = []
    /// The oldest first.
    package private(set) var history: [AlarmHistoryRecord] = []

    package init() {}

    package init(reading state: any RecordStore) throws {
        alarms = try state.rows(AlarmRecord.self).scan(limit: Self.alarmLimit)
        silences = try state.rows(SilenceRecord.self).scan(limit: Self.silenceLimit)
        history = try state.rows(AlarmHistoryRecord.self).scan(limit: Self.historyLimit)
    }

    package subscript(name: String) -> AlarmRecord? { alarms.first { $0.name == name } }

    package func state(of alarm: AlarmRecord, at now: GroupTime) -> AlarmState {
        guard alarm.isOpen else { return .cleared }
        if silenceStart(of: alarm, at: now) != nil || alarm.finding.inhibitedBy != nil { return .silenced }
        return alarm.acknowledgedAt == nil ? .raised : .acknowledged
    }

    /// Nil if no silence covers the alarm.
    private func silenceStart(of alarm: AlarmRecord, at now: GroupTime) -> GroupTime? {
        // A problem that ended during a silence does not notify anybody just because its alarm has yet to clear.
        let earliest = alarm.isPresent ? now : alarm.lastSeenAt
        let covering = silences.filter {
            $0.startsAt <= now && earliest < $0.endsAt && alarm.finding.matches($0.pattern)
        }
        return covering.map(\.startsAt).min()
    }

    /// After that time a notification may have been sent without being recorded, if the leader stopped in between.
    private static func isUntold(_ alarm: AlarmRecord, at time: GroupTime) -> Bool {
        time < alarm.firstSeenAt.later(by: gatherTime)
    }

    /// - Throws: `Rejection`; nothing has changed then.
    package mutating func apply(_ change: AlarmChange, at now: GroupTime, isWithoutQuorum: Bool = false) throws {
        switch change {
        case .seen(let finding): try record(finding, now, isWithoutQuorum)
        case .gone(let name):
            guard var alarm = self[name], alarm.isPresent else { return }
            alarm.isPresent = false
            alarm.lastSeenAt = now
            put(alarm)
        case .clear(let name):
            guard var alarm = self[name], alarm.isOpen, !alarm.isPresent else { return }
            let mutedAt = [silenceStart(of: alarm, at: now), alarm.acknowledgedAt].compactMap { $0 }.min()
            if let mutedAt, Self.isUntold(alarm, at: mutedAt) { alarm.wasMuted = true }
            alarm.clearedAt = now
            alarm.revision &+= 1
            put(alarm)
            note("cleared", name, alarm.count > 1 ? "It appeared \(alarm.count) times." : "", now)
        case .delivered(let name, let delivery): deliver(delivery, name)
        case .adopt(let alarm): try adopt(alarm)
        case .acknowledge(let name, let comment): try acknowledge(name, comment, now)
        case .silence(let silence): try add(silence, now)
        case .unsilence(let pattern):
            guard silences.contains(where: { $0.pattern == pattern }) else {
                throw Rejection(.notFound, "There is no silence for '\(pattern.prefix(130))'")
            }
            silences.removeAll { $0.pattern == pattern }
            note("unsilenced", pattern, "", now)
        }
    }

    // MARK: What nodes report

    private mutating func record(_ finding: Finding, _ now: GroupTime, _ isWithoutQuorum: Bool) throws {
        guard finding.isWellFormed else { throw Self.malformed }
        guard var alarm = self[finding.id], alarm.isOpen else {
            var alarm = AlarmRecord(name: finding.id, finding: finding, firstSeenAt: now, lastSeenAt: now)
            alarm.isWithoutQuorum = isWithoutQuorum
            alarm.wasMuted = finding.inhibitedBy != nil
            if let last = self[finding.id] {
                if let end = last.clearedAt, now < end.later(by: Self.relapse) { alarm.count = last.count &+ 1 }
                alarm.learnDeliveries(of: last)
            }
            if put(alarm) { note("raised", alarm.name, finding.summary, now) }
            return
        }
        let severity = alarm.finding.severity
        if finding.severity > severity {
            alarm.revision &+= 1
            alarm.acknowledgedAt = nil
            note("escalated", alarm.name, finding.summary, now)
        }
        if !alarm.isPresent { alarm.count &+= 1 }
        alarm.wasMuted = finding.inhibitedBy != nil && (alarm.wasMuted || Self.isUntold(alarm, at: now))
        alarm.finding = finding
        alarm.finding.severity = max(severity, finding.severity)
        alarm.isPresent = true
        alarm.lastSeenAt = now
        put(alarm)
    }

    private mutating func deliver(_ delivery: AlarmDelivery, _ name: String) {
        guard var alarm = self[name], alarm.lacks(delivery), Finding.isName(delivery.channel) else { return }
        let others = alarm.deliveries.filter { $0.channel != delivery.channel }
        let isOvertaken = alarm.delivery(to: delivery.channel).map { $0.sentAt > delivery.sentAt } ?? false
        alarm.deliveries = others.suffix(Self.channelLimit - 1) + [delivery]
        // Another node has notified the channel since, and may have said the opposite.
        if isOvertaken, delivery.revision == alarm.revision { alarm.revise(for: alarm.deliveries.count - 1) }
        put(alarm)
    }

    private mutating func adopt(_ copy: AlarmRecord) throws {
        guard copy.isWellFormed else { throw Self.malformed }
        let known = self[copy.name]
        if known?.isOpen != true, copy.firstSeenAt > known?.firstSeenAt ?? .min {
            var alarm = copy
            if let known { alarm.learnDeliveries(of: known) }
            guard put(alarm) else { return }
            note("raised", alarm.name, alarm.finding.summary, alarm.firstSeenAt)
            if let end = alarm.clearedAt { note("cleared", alarm.name, "", end) }
        } else if var alarm = known {
            alarm.learnDeliveries(of: copy)
            put(alarm)
        }
    }

    private static let malformed = Rejection(.invalidArgument, "The alarm is malformed")

    // MARK: What operators do

    private mutating func acknowledge(_ name: String, _ comment: String, _ now: GroupTime) throws {
        try Self.check(comment: comment)
        guard var alarm = self[name], alarm.isOpen else {
            throw Rejection(.notFound, "There is no open alarm '\(name.prefix(130))'")
        }
        guard alarm.acknowledgedAt == nil else { return }
        alarm.acknowledgedAt = now
        put(alarm)
        note("acknowledged", name, comment, now)
    }

    private mutating func add(_ silence: SilenceRecord, _ now: GroupTime) throws {
        try Self.check(comment: silence.comment)
        guard Finding.isPattern(silence.pattern) else {
            throw Rejection(
                .invalidArgument,
                "'\(silence.pattern.prefix(130))' is not an alarm's id, kind or source, which may end in *"
            )
        }
        guard silence.endsAt > max(now, silence.startsAt) else {
            throw Rejection(.invalidArgument, "A silence must end in the future")
        }
        guard !silences.contains(silence) else { return }
        let others = silences.filter { $0.endsAt > now && $0.id != silence.id }
        guard others.count < Self.silenceLimit else {
            throw Rejection(
                .invalidState,
                "There are already \(Self.silenceLimit) silences, which is the limit. Remove one first"
            )
        }
        silences = (others + [silence]).sorted { $0.id.text < $1.id.text }
        note("silenced", silence.pattern, silence.comment, now)
    }

    private static func check(comment: String) throws {
        let count = comment.utf8.count
        guard count > commentBytes else { return }
        throw Rejection(.invalidArgument, "A comment must have at most \(commentBytes) bytes, not \(count)")
    }

    // MARK: Bounds

    /// - Returns: false if the registry is full of open alarms.
    @discardableResult
    private mutating func put(_ alarm: AlarmRecord) -> Bool {
        alarms.removeAll { $0.name == alarm.name }
        if alarms.count >= Self.alarmLimit {
            guard let oldest = alarms.compactMap(\.clearedAt).min() else { return false }
            alarms.removeAll { $0.clearedAt == oldest }
        }
        alarms.insert(alarm, at: alarms.firstIndex { $0.name > alarm.name } ?? alarms.count)
        return true
    }

    private mutating func note(_ event: String, _ subject: String, _ text: String, _ time: GroupTime) {
        let key = Key((history.last?.key.rawValue ?? 0) + 1)
        history.append(AlarmHistoryRecord(key: key, time: time, event: event, subject: subject, text: text))
        if history.count > Self.historyLimit { history.removeFirst() }
    }
}
