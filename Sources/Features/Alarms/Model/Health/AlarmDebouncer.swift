import Basics

/// Turns transient findings into alarm changes, with raise and clear delays and a limit on their number.
///
/// Every node runs it all the time, so a new leader does not restart the delays.
struct AlarmDebouncer: Sendable {
    /// Open alarms of one kind. A bound for each kind keeps a storm of one from crowding out the others.
    private static let kindLimit = 20
    /// After so many milliseconds the text and the time of a lasting alarm are brought up to date.
    private static let refresh: Int64 = 60_000
    private static let longestClearFactor: Int64 = 10

    private let kinds: AlarmKinds
    private var presentSince: [String: WallTime] = [:]
    private var absentSince: [String: WallTime] = [:]

    init(_ kinds: AlarmKinds) { self.kinds = kinds }

    /// The changes that bring the `AlarmRegistry` in line with the findings.
    ///
    /// - Parameter isUndecided: whether the absence of a finding is inconclusive.
    mutating func changes(
        for findings: [Finding],
        in registry: AlarmRegistry,
        policy: AlarmPolicy,
        during chores: ChoreWatch,
        now: WallTime,
        isUndecided: (Finding) -> Bool
    ) -> [AlarmChange] {
        let open = registry.alarms.filter { $0.isOpen }
        let known = Dictionary(open.map { ($0.name, $0) }) { first, _ in first }
        let (admitted, surplus) = Self.admit(findings, beside: known)
        var changes: [AlarmChange] = []
        var present: [String: WallTime] = [:]
        for finding in admitted + Self.storm(surplus, beside: open) {
            let since = presentSince[finding.id] ?? now
            present[finding.id] = since
            let delay = self.kinds[finding.kind].map {
                max($0.raiseDelay, chores.excuses($0) ? ChoreWatch.longestExcuse : 0)
            }
            let hasLasted = now - since >= delay ?? 0
            if known[finding.id].map({ self.isUpdate(finding, to: $0, now) }) ?? hasLasted {
                changes.append(.seen(finding))
            }
        }
        var absent: [String: WallTime] = [:]
        for alarm in open where present[alarm.name] == nil && !isUndecided(alarm.finding) {
            if self.kinds[alarm.finding.kind]?.staysUntilAcknowledged == true, alarm.acknowledgedAt == nil { continue }
            let since = absentSince[alarm.name] ?? now
            absent[alarm.name] = since
            let delay = policy.clearDelaySeconds * 1_000 * max(1, min(alarm.count, Self.longestClearFactor))
            if alarm.isPresent { changes.append(.gone(alarm: alarm.name)) }
            if now - since >= delay { changes.append(.clear(alarm: alarm.name)) }
        }
        (presentSince, absentSince) = (present, absent)
        return changes
    }

    private func isUpdate(_ finding: Finding, to alarm: AlarmRecord, _ now: WallTime) -> Bool {
        !alarm.isPresent || finding.severity > alarm.finding.severity
            || finding.inhibitedBy != alarm.finding.inhibitedBy
            || self.kinds[finding.kind]?.followsSummary == true && finding.summary != alarm.finding.summary
            || GroupTime(by: now) >= alarm.lastSeenAt.later(by: Self.refresh)
    }

    /// - Returns: each finding within the limit, once, and how many of each kind are left over.
    private static func admit(
        _ findings: [Finding],
        beside open: [String: AlarmRecord]
    ) -> (admitted: [Finding], surplus: [String: Int]) {
        var counts = Dictionary(open.values.map { ($0.finding.kind, 1) }, uniquingKeysWith: +)
        var ids: Set<String> = []
        var admitted: [Finding] = []
        var surplus: [String: Int] = [:]
        for finding in findings where ids.insert(finding.id).inserted {
            if open[finding.id] == nil {
                guard counts[finding.kind, default: 0] < kindLimit else {
                    surplus[finding.kind, default: 0] += 1
                    continue
                }
                counts[finding.kind, default: 0] += 1
            }
            admitted.append(finding)
        }
        return (admitted, surplus)
    }

    /// A surplus counts once alarms of its kind are open, so that it respects their raise delay.
    private static func storm(_ surplus: [String: Int], beside open: [AlarmRecord]) -> [Finding] {
        let parts = surplus.filter { kind, _ in open.contains { $0.finding.kind == kind } }
            .sorted { $0.key < $1.key }.map { "\($0.value) more of kind \($0.key)" }
        guard !parts.isEmpty else { return [] }
        let text = "There are too many alarms to list: \(parts.joined(separator: ", "))."
        return [AlarmKind.alarmStorm.finding(.warning, "cluster", text)]
    }
}
