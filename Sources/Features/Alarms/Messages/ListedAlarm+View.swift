import Alarms
import Basics
import StateMachine

extension ListedAlarm {
    /// - Parameters:
    ///   - runbook: where the runbook is.
    ///   - text: writes a time as RFC 3339 does.
    init(_ view: AlarmView, runbook: String, kinds: AlarmKinds, time text: (GroupTime) -> String) {
        let (record, finding) = (view.record, view.finding)
        func time(_ time: GroupTime?) -> String? { time.map(text) }
        self.init(
            id: record.name,
            kind: finding.kind,
            source: finding.source,
            severity: finding.severity.name,
            state: view.state.rawValue,
            summary: finding.summary,
            nextStep: kinds.nextStep(for: finding),
            runbook: "\(runbook)#\(finding.kind)",
            isPresent: record.isPresent,
            count: record.count,
            isWithoutQuorum: record.isWithoutQuorum,
            inhibitedBy: finding.inhibitedBy,
            firstSeen: time(record.firstSeenAt),
            lastSeen: time(record.lastSeenAt),
            acknowledgedAt: time(record.acknowledgedAt),
            clearedAt: time(record.clearedAt),
            notified: record.deliveries.map(\.channel),
            isDrill: finding.isDrill
        )
    }
}
