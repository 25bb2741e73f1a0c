package import Basics

/// Clears the alarms of a cluster that a restored copy has replaced. They go by the original's name, and the copy may
/// never have heard of them, so they pass by its registry.
package struct OriginalAlarms: Sendable {
    /// More are folded into a summary.
    private static let singleLimit = 6

    private var alarms: [AlarmRecord] = []
    private let registry: AlarmRegistry
    private let now: GroupTime

    /// - Parameters:
    ///   - nodes: the original's; nil if another node speaks for the whole of it.
    ///   - remembered: what the original's node on this machine had sent.
    ///   - registry: the copy's.
    ///   - hasSameName: whether channels know both clusters by one name.
    package init(
        nodes: [NodeID]?,
        remembered: AlarmMemory,
        registry: AlarmRegistry,
        restoredAt: GroupTime,
        hasSameName: Bool,
        now: GroupTime
    ) {
        (self.registry, self.now) = (registry, now)
        let inherited = registry.alarms.filter { $0.firstSeenAt < restoredAt && $0.clearedAt ?? .max >= restoredAt }
        var candidates = (remembered.unsubmitted + remembered.notified).filter { alarm in
            alarm.isOpen && !alarm.deliveries.isEmpty && !inherited.contains { $0.name == alarm.name }
                && (nodes != nil || !Self.isOfEnd(alarm))
        }
        if let nodes {
            candidates += inherited.filter { !$0.deliveries.isEmpty }
            // What a cluster reports as it dies is in no backup.
            let sources = [(AlarmKind.quorumLost, "cluster")] + nodes.map { (.nodeDown, $0.source) }
            for (kind, source) in sources where nodes.count > 1 {
                var alarm = AlarmRecord.blank
                alarm.finding = kind.finding(.critical, source, "")
                (alarm.name, alarm.firstSeenAt) = (alarm.finding.id, restoredAt)
                candidates.append(alarm)
            }
        }
        for var alarm in candidates where !alarms.contains(where: { $0.name == alarm.name }) {
            // The copy's own notifications continue those.
            if hasSameName, registry[alarm.name]?.isOpen == true || inherited.contains(alarm) { continue }
            let text = "A restored copy has replaced the cluster that reported \(alarm.name), if it did."
            let (kind, source, severity) = (alarm.finding.kind, alarm.finding.source, alarm.finding.severity)
            let summary = alarm.deliveries.isEmpty ? text : "A restored copy has taken over. \(alarm.finding.summary)"
            alarm.finding = Finding(kind: kind, source: source, severity: severity, summary: summary)
            (alarm.isPresent, alarm.lastSeenAt, alarm.clearedAt) = (false, now, now)
            alarm.revision &+= 1
            alarms.append(alarm)
        }
    }

    /// Whether it tells of the original's own end, and so never holds for the copy.
    private static func isOfEnd(_ alarm: AlarmRecord) -> Bool {
        alarm.finding.isOf(.quorumLost) || alarm.finding.isOf(.nodeDown)
    }

    package func notices(for route: AlarmRoute) -> [AlarmNotice] {
        let views = alarms.filter {
            $0.deliveries.isEmpty ? route.takes($0.finding) : $0.delivery(to: route.channel) != nil
        }.map { AlarmView($0, in: registry, at: now) }
        guard route.audience != .deadMan, !views.isEmpty else { return [] }
        let isWhole = route.audience == .aggregator || views.count > Self.singleLimit
        return (isWhole ? [views] : views.map { [$0] }).map {
            AlarmNotice(channel: route.channel, alarms: $0, isWithoutQuorum: false)
        }
    }

    /// For `HealthMonitor.submit`, so that the copy sends what still holds under its own name.
    package var toRepeat: [AlarmRecord] {
        alarms.filter {
            !Self.isOfEnd($0) && registry[$0.name]?.isOpen == true && registry[$0.name]?.firstSeenAt == $0.firstSeenAt
        }.map {
            var alarm = $0
            alarm.deliveries = $0.deliveries.map { AlarmDelivery(of: alarm, to: $0.channel, at: now) }
            return alarm
        }
    }
}
