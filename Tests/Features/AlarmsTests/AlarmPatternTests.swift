import Alarms
import Testing

@Suite struct AlarmPatternTests {
    @Test(
        arguments: [
            "*", "backup-*", "node-3", "node-*", "node-1*", "node-down:node-12-drill", "node-down:*", "link-1-3",
            "site-north", "job-*", "schedule-nightly", "run-failed:schedule-n*", "process:stock-low", "proc*",
            "process:acme.*", "settings-differ:auth", "engine", "replica-lag:objects-node-2", "no-leader:group-1",
            "lake", "other-history:lake", "bucket", "runners", "task-mail", "recovery-kit-stale:ca",
        ] + installedKinds.all.map(\.name)
    )
    func `what can match an alarm is accepted`(_ pattern: String) {
        #expect(AlarmPattern(installedKinds).objection(to: pattern) == nil)
    }

    @Test(
        arguments: [
            ("runs-failed", "Did you mean 'run-failed'?"), ("node-dwon", "'node-down'"), ("node_down", "'node-down'"),
            ("bakcup-*", "Did you mean 'backup-*'?"), ("runs-failed:schedule-a", "'run-failed:schedule-a'"),
            ("run-failed:nightly", "'run-failed:schedule-NAME'"), ("node-down:3", "'node-down:node-NUMBER'"),
            ("stock-low", "'process:NAME'"), ("node-", "names no"), ("process:", "'process:NAME'"), ("", "names no"),
            ("node-3:node-down", "names no"), ("Engine", "'engine'"), ("*-down", "names no"),
        ]
    )
    func `what cannot is refused with the nearest name`(_ pattern: String, _ advice: String) throws {
        let objection = try #require(AlarmPattern(installedKinds).objection(to: pattern))

        #expect(objection.contains(advice), "\(objection)")
    }
}
