import Basics

/// Decides what to send to one channel next (`docs/internals/raft.md`).
///
/// There is no queue: pending notifications are derived from the `AlarmRegistry`. One notice is in flight at a time,
/// and the next waits until its delivery is recorded, so a new leader repeats at most one.
struct ChannelDispatcher: Sendable {
    /// In milliseconds.
    private static let longestBackOff: Int64 = 60_000
    /// More notices than this within a minute are folded into summaries.
    private static let burstLimit = 6
    private static let summaryInterval: Int64 = 30_000
    /// How long after its end an alarm is still reported to a channel that has never heard of it.
    private static let newsLifetime: Int64 = 86_400_000

    var route: AlarmRoute
    private var underWay: AlarmNotice?
    /// The alarms as they were sent, each with that delivery alone.
    private(set) var unrecorded: [AlarmRecord] = []
    private var owedSince: WallTime?
    private var notBefore = WallTime.min
    private var nextSummary = WallTime.min
    private var recentSends: [WallTime] = []
    private var failures = 0
    private var lastError: String?

    init(route: AlarmRoute) { self.route = route }

    var finding: Finding? { lastError.map(route.failure) }

    /// The deliveries that are not recorded yet.
    ///
    /// - Parameter overtaken: gets the alarms that have changed while they were being sent.
    mutating func changes(to registry: AlarmRegistry, overtaken: inout [AlarmRecord]) -> [AlarmChange] {
        var changes: [AlarmChange] = []
        for sent in exchange(&unrecorded, with: []) {
            guard let delivery = sent.deliveries.first else { continue }
            if registry[sent.name]?.lacks(delivery) == true {
                unrecorded.append(sent)
                changes.append(.delivered(alarm: sent.name, delivery))
            } else if registry[sent.name]?.delivery(to: route.channel) != delivery {
                overtaken.append(sent)
            }
        }
        return changes
    }

    /// There is nothing to send, or another node sends it.
    mutating func rest() { (owedSince, failures, lastError) = (nil, 0, nil) }

    /// - Parameters:
    ///   - isServing: whether the cluster takes commands.
    ///   - maySend: whether this node may speak about an alarm.
    mutating func next(
        from registry: AlarmRegistry,
        isWithoutQuorum: Bool,
        isServing: Bool,
        now: WallTime,
        maySend: (AlarmRecord) -> Bool
    ) -> AlarmNotice? {
        guard underWay == nil, unrecorded.isEmpty, now >= notBefore else { return nil }
        let alarms: [AlarmView]? =
            route.audience == .deadMan ? (isServing ? [] : nil) : select(from: registry, now, maySend)
        underWay = alarms.map { AlarmNotice(channel: route.channel, alarms: $0, isWithoutQuorum: isWithoutQuorum) }
        return underWay
    }

    private mutating func select(from registry: AlarmRegistry, _ now: WallTime, _ maySend: (AlarmRecord) -> Bool)
        -> [AlarmView]?
    {
        let owed = registry.views(at: GroupTime(by: now)) { isOwed($0, registry, GroupTime(by: now)) && maySend($0) }
        guard !owed.isEmpty else {
            rest()
            return nil
        }
        let since = owedSince ?? now
        owedSince = since
        guard now - since >= AlarmRegistry.gatherTime else { return nil }
        if route.audience == .aggregator { return owed }
        recentSends.removeAll { now - $0 > 60_000 }
        // Rotates after failures, so that a notice that the receiver rejects does not block the others.
        if recentSends.count + owed.count <= Self.burstLimit { return [owed[failures % owed.count]] }
        return now >= nextSummary ? owed : nil
    }

    private func isOwed(_ alarm: AlarmRecord, _ registry: AlarmRegistry, _ now: GroupTime) -> Bool {
        let last = alarm.delivery(to: route.channel)
        if let end = alarm.clearedAt {
            if let last { return last.revision < alarm.revision }
            // An alarm that was raised and cleared while the channel was down is reported once, as cleared.
            return now < end.later(by: Self.newsLifetime) && !alarm.wasMuted && route.takes(alarm.finding)
        }
        let isKeptAlive = route.audience == .aggregator && last != nil
        guard route.takes(alarm.finding), isKeptAlive || registry.state(of: alarm, at: now) == .raised else {
            return false
        }
        guard let last, last.revision == alarm.revision else { return true }
        return now >= last.sentAt.later(by: route.repeatSeconds * 1_000)
    }

    /// - Parameter error: nil if the receiver has accepted the notice.
    mutating func finish(error: String?, now: WallTime) {
        guard let notice = underWay.take() else { return }
        lastError = error
        guard error == nil else {
            notBefore = now + min(Self.longestBackOff, 1_000 << Int64(min(failures, 10)))
            failures += 1
            return
        }
        failures = 0
        unrecorded = notice.alarms.map { view in
            var sent = view.record
            sent.deliveries = [AlarmDelivery(of: view.record, to: notice.channel, at: GroupTime(by: now))]
            return sent
        }
        switch route.audience {
        case .deadMan: notBefore = now + route.repeatSeconds * 1_000
        case .aggregator: break
        case .people:
            if recentSends.count + notice.alarms.count > Self.burstLimit { nextSummary = now + Self.summaryInterval }
            recentSends.append(now)
        }
    }
}
