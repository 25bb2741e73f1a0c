/// The kinds of alarm that a program knows. A node may also hear of others, from a later release.
package struct AlarmKinds: Equatable, Sendable {
    /// By subject. Advice on a mistyped name keeps this order.
    package let all: [AlarmKind]
    let nodeChecks: [any ChecksNode]
    let backlogChecks: [any ChecksBacklog]
    private let byName: [String: AlarmKind]

    /// Those that a `HealthMonitor` finds by itself, and those of the features. Their names must differ.
    package init(adding features: [any RaisesAlarms] = []) {
        let nodeChecks = features.compactMap { $0 as? any ChecksNode }
        let backlogChecks = features.compactMap { $0 as? any ChecksBacklog }
        var all = AlarmKind.ofCluster + AlarmKind.ofNode + [.backupOld]
        all += nodeChecks.flatMap { $0.alarms }
        all += AlarmKind.ofRecovery + [.incidents, .timersOverdue]
        all += backlogChecks.flatMap { $0.alarms }
        all += [.jobsUnattended] + AlarmKind.ofChannels
        all += features.filter { !($0 is any ChecksNode || $0 is any ChecksBacklog) }.flatMap { $0.alarms }
        (self.all, self.nodeChecks, self.backlogChecks) = (all, nodeChecks, backlogChecks)
        self.byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })
    }

    package static func == (left: Self, right: Self) -> Bool { left.all == right.all }

    package subscript(name: String) -> AlarmKind? { self.byName[name] }

    package func nextStep(for finding: Finding) -> String {
        if finding.isDrill { return "Nothing. If the node does not return in time, a real alarm follows." }
        return self[finding.kind]?.nextStep ?? "See the runbook."
    }
}
