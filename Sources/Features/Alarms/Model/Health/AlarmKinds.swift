/// A feature with alarms of its own.
package protocol RaisesAlarms {
    var alarms: [AlarmKind] { get }
}

/// The kinds of alarm that a program knows. A node may also hear of others, from a later release.
package struct AlarmKinds: Equatable, Sendable {
    package let all: [AlarmKind]
    private let byName: [String: AlarmKind]

    /// Those that a `HealthMonitor` finds by itself, and these. Their names must differ.
    package init(adding declared: [AlarmKind] = []) {
        let own: [[AlarmKind]] = [
            AlarmKind.ofCluster, AlarmKind.ofNode, AlarmKind.ofRecovery, AlarmKind.ofBacklog, AlarmKind.ofChannels,
        ]
        self.all = own.flatMap { $0 } + declared
        self.byName = Dictionary(uniqueKeysWithValues: self.all.map { ($0.name, $0) })
    }

    package subscript(name: String) -> AlarmKind? { self.byName[name] }

    package func nextStep(for finding: Finding) -> String {
        if finding.isDrill { return "Nothing. If the node does not return in time, a real alarm follows." }
        return self[finding.kind]?.nextStep ?? "See the runbook."
    }
}
