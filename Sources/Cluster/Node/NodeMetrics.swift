import Basics
import ReplicaCore
import StateMachine

/// The node's metrics in the Prometheus text format (version 0.0.4).
package enum NodeMetrics {
    private struct Metric: Sendable {
        var name: String
        var kind: String
        var help: String
        var value: @Sendable (GroupView) -> UInt64
    }

    private static let own: [Metric] = [
        Metric(name: "thalweg_group_leader", kind: "gauge", help: "1 if this node leads the group.") {
            $0.isLeader ? 1 : 0
        },
        Metric(name: "thalweg_group_ready", kind: "gauge", help: "1 if commands are executed here.") {
            $0.isReady ? 1 : 0
        },
        Metric(name: "thalweg_raft_term", kind: "gauge", help: "Term of the group.") { $0.term.rawValue },
        Metric(name: "thalweg_raft_commit_index", kind: "gauge", help: "Highest committed index.") {
            $0.commitIndex.rawValue
        },
        Metric(name: "thalweg_applied_index", kind: "gauge", help: "Highest index in the state.") {
            $0.appliedIndex.rawValue
        },
        Metric(name: "thalweg_durable_applied_index", kind: "gauge", help: "Highest index synced with the state.") {
            $0.durableAppliedIndex.rawValue
        },
        Metric(
            name: "thalweg_group_time_ahead_seconds",
            kind: "gauge",
            help: "Seconds that the group's time is ahead of the wall clock; its timers stand still or will do so."
        ) {
            UInt64(max(0, $0.groupTime - GroupTime(by: NodeClock.wall)) / 1_000)
        },
        Metric(name: "thalweg_queued_commands", kind: "gauge", help: "Commands that wait for execution.") {
            UInt64($0.queuedCommands)
        },
        Metric(name: "thalweg_waiting_activations", kind: "gauge", help: "Long polls that wait for jobs.") {
            UInt64($0.parkedActivations)
        },
        Metric(name: "thalweg_slot_move_phase", kind: "gauge", help: "1 while copying slots, 2 while clearing.") {
            $0.slotMovePhase
        },
        Metric(name: "thalweg_state_wal_bytes", kind: "gauge", help: "Size of the state's write-ahead log.") {
            UInt64($0.walBytes)
        },
        Metric(name: "thalweg_state_damaged", kind: "gauge", help: "1 while the state is wrong and being replaced.") {
            $0.damage == nil ? 0 : 1
        },
        Metric(name: "thalweg_state_disputed", kind: "gauge", help: "1 while no state has a majority.") {
            $0.isSplit ? 1 : 0
        },
        Metric(
            name: "thalweg_state_confirmed_index",
            kind: "gauge",
            help: "Last index at which a majority had the same state."
        ) { $0.confirmedIndex.rawValue },
        Metric(name: "thalweg_state_damages_total", kind: "counter", help: "How often the state was found wrong.") {
            $0.damages
        },
        Metric(name: "thalweg_state_repairs_total", kind: "counter", help: "How often the state was replaced.") {
            $0.repairs
        },
        Metric(
            name: "thalweg_state_divergences_total",
            kind: "counter",
            help: "How often the state differed from another member's."
        ) { $0.statistics.divergences },
        Metric(name: "thalweg_consensus_alarms_total", kind: "counter", help: "Violations of Raft's invariants.") {
            $0.statistics.consensusAlarms
        },
        Metric(name: "thalweg_batches_total", kind: "counter", help: "Committed batches.") { $0.statistics.batches },
        Metric(name: "thalweg_commands_total", kind: "counter", help: "Executed commands.") { $0.statistics.commands },
        Metric(name: "thalweg_rejections_total", kind: "counter", help: "Refused commands.") {
            $0.statistics.rejections
        },
        Metric(name: "thalweg_faults_total", kind: "counter", help: "Commands that failed by a fault of the engine.") {
            $0.statistics.faults
        },
        Metric(name: "thalweg_events_total", kind: "counter", help: "Committed events.") { $0.statistics.events },
        Metric(name: "thalweg_event_bytes_total", kind: "counter", help: "Bytes of committed events.") {
            $0.statistics.eventBytes
        },
    ]

    private static func perGroup(_ catalogue: Catalogue) -> [Metric] {
        own
            + catalogue.metrics.map { metric in
                Metric(name: metric.name, kind: "counter", help: metric.help) { $0.statistics.counts[metric.counter] }
            }
    }

    /// One gauge. Labels come with their braces.
    package static func gauge(_ name: String, help: String, _ samples: [(labels: String, value: String)]) -> String {
        "# HELP \(name) \(help)\n# TYPE \(name) gauge\n" + samples.map { "\(name)\($0.labels) \($0.value)\n" }.joined()
    }

    /// A label's value, for between its quotes.
    package static func escaped(_ value: String) -> String {
        value.unicodeScalars.map { $0 == "\n" ? "\\n" : $0 == "\\" || $0 == "\"" ? "\\\($0)" : String($0) }.joined()
    }

    /// The placement of the whole cluster, as this node knows it.
    static func text(placement survey: PlacementSurvey, leadersToMove: Int) -> String {
        let shares = survey.slots.shares
        let slots = survey.table.groups.map { (labels: "{group=\"\($0)\"}", value: "\(shares[$0] ?? 0)") }
        let moves = survey.movesInProgress.count + survey.plannedMoves.count
        let gauges: [(name: String, help: String, value: Int)] = [
            ("replicas", "Moves of replicas that are in progress or planned.", moves),
            ("slots", "Slots that are moving or will.", survey.slotsToMove),
            ("leaders", "Groups that are to be handed to another leader.", leadersToMove),
        ]
        let pending = gauges.map { gauge("thalweg_placement_\($0.name)_to_move", help: $0.help, [("", "\($0.value)")]) }
        return gauge("thalweg_group_slots", help: "Slots that the group serves.", slots) + pending.joined()
    }

    static func text(
        catalogue: Catalogue,
        groups: [(group: GroupID, snapshot: GroupView)],
        lags: [(group: GroupID, lag: ReplicaLag)],
        space: (available: UInt64, total: UInt64)?
    ) -> String {
        var lines: [String] = []
        for metric in perGroup(catalogue) {
            lines.append("# HELP \(metric.name) \(metric.help)")
            lines.append("# TYPE \(metric.name) \(metric.kind)")
            for (group, snapshot) in groups {
                lines.append("\(metric.name){group=\"\(group)\"} \(metric.value(snapshot))")
            }
        }
        lines.append("# HELP thalweg_group_behind_entries Committed entries that are not in this node's state.")
        lines.append("# TYPE thalweg_group_behind_entries gauge")
        for (group, lag) in lags { lines.append("thalweg_group_behind_entries{group=\"\(group)\"} \(lag.entries)") }
        lines.append("# HELP thalweg_leader_silence_seconds For how long this node has not heard of a leader.")
        lines.append("# TYPE thalweg_leader_silence_seconds gauge")
        for (group, lag) in lags {
            let seconds = Double(lag.silence ?? 0) / 1_000
            lines.append("thalweg_leader_silence_seconds{group=\"\(group)\"} \(seconds)")
        }
        if let space {
            lines.append("# HELP thalweg_disk_available_bytes Space left for the data folder.")
            lines.append("# TYPE thalweg_disk_available_bytes gauge")
            lines.append("thalweg_disk_available_bytes \(space.available)")
        }
        return lines.joined(separator: "\n") + "\n"
    }
}
