import Alarms
import AlarmsFeature
import Basics
import Records

extension FuzzTarget {
    static let alarmTargets = [heartbeat, alarmChanges, alarmSettings]

    private static let finding = AlarmKind.diskStalled.finding(.critical, "node-2", "It hangs.")

    /// What is accepted is also acted on, for long enough that the node goes on alone.
    private static let heartbeat = FuzzTarget(
        name: "heartbeat",
        what: "what nodes tell each other about their health",
        bytesLimit: 1_024,
        seeds: {
            var heartbeat = Heartbeat()
            (heartbeat.channels, heartbeat.backupAgeSeconds) = (["pager"], 5)
            (heartbeat.replicas, heartbeat.findings) = ([ReplicaProgress(group: 0)], [finding])
            var writer = ByteWriter()
            heartbeat.write(to: &writer)
            return [writer.bytes]
        },
        run: { input in
            var reader = ByteReader(input)
            guard let heartbeat = try? Heartbeat(from: &reader) else { return nil }
            var facts = NodeFacts()
            facts.members = [1, 2].map { NodeFacts.Member(node: NodeID($0), isVoter: true) }
            var monitor = HealthMonitor(node: NodeID(1), kinds: AlarmKinds(), policy: AlarmPolicy(), now: 0)
            for now in (1...20).map({ WallTime($0 * 300) }) {
                monitor.receive(heartbeat, from: NodeID(2), now: now)
                _ = monitor.tick(facts, shared: SharedAlarms(registry: AlarmRegistry(), isCurrent: false), now: now)
            }
            var writer = ByteWriter()
            heartbeat.write(to: &writer)
            reader = ByteReader(writer.bytes)
            return (try? Heartbeat(from: &reader)) == heartbeat ? nil : "another heartbeat after writing it again"
        }
    )

    private static let alarmChanges = FuzzTarget(
        name: "alarm-changes",
        what: "changes of alarms, as they are applied",
        bytesLimit: 1_024,
        seeds: {
            var alarm = AlarmRecord.blank
            (alarm.name, alarm.finding) = (finding.id, finding)
            let changes: [AlarmChange] = [
                .adopt(alarm), .seen(finding), .delivered(alarm: alarm.name, AlarmDelivery(of: alarm, to: "a", at: 1)),
                .acknowledge(alarm: alarm.name, comment: "a"), .gone(alarm: alarm.name), .clear(alarm: alarm.name),
                .silence(SilenceRecord(pattern: "*", startsAt: 0, endsAt: 9, comment: "")), .unsilence(pattern: "*"),
            ]
            var writer = ByteWriter()
            for change in changes { change.write(to: &writer) }
            return [writer.bytes]
        },
        run: { input in
            var (reader, registry) = (ByteReader(input), AlarmRegistry())
            while let change = try? AlarmChange(from: &reader) {
                try? registry.apply(change, at: 1)
                let once = registry
                try? registry.apply(change, at: 1)
                if registry != once { return "a change that does more when it is repeated" }
            }
            return nil
        }
    )

    private static let alarmSettings = FuzzTarget(
        name: "alarm-settings",
        what: "the file of serve --alarms",
        bytesLimit: 2_048,
        seeds: {
            [
                #"{"allowedNetworks":["10.0.0.0/8","::1"],"channels":[{"name":"a","type":"syslog","match":["a*"]}]}"#,
                #"{"channels":[{"name":"a","type":"mail","url":"smtp://a","from":"a@b","to":["c@d"]}]}"#,
                #"{"clearDelaySeconds":1,"channels":[{"name":"a","type":"command","command":["/a"]}]}"#,
            ].map { Array($0.utf8) }
        },
        run: { input in
            let routes = (try? AlarmSettings(parsing: input))?.policy.routes ?? []
            return routes.allSatisfy { Finding.isName($0.channel) } ? nil : "a channel that no heartbeat can carry"
        }
    )
}
