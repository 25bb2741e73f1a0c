import Alarms
import Basics
import Gateway
import Node
import Synchronization

/// The figures about nodes, alarms, backlog and the process, in the Prometheus text format.
struct HealthMetrics {
    /// Job types come from users: only the longest queues get series of their own.
    private static let jobTypeLimit = 100
    /// Replaces names that tenants have chosen, when tenants are isolated.
    private static let anyName = "*"

    private let hasTenants: Bool
    private(set) var text = ""
    /// The name of the family that samples are being added to.
    private var name = ""

    init(_ health: NodeHealth, hasTenants: Bool) {
        self.hasTenants = hasTenants
        let facts = health.sensors.facts
        addCluster(health)
        addVerdict(health.verdict)
        addAlarms(health.board, attempts: health.runner.attempts.withLock { $0 })
        addBacklog(facts.backlog)
        addProcess(facts, started: health.runner.startTime)
    }

    private mutating func addCluster(_ health: NodeHealth) {
        let picture = health.picture
        family("thalweg_voters", "Members that have a vote.")
        sample(picture.voters.count)
        family("thalweg_voters_connected", "Voters that this node hears, itself included.")
        sample(picture.voters.count { $0.liveness == .up })
        family("thalweg_peer_up", "1 if this node hears the member.")
        for entry in picture.nodes { sample(entry.liveness == .up ? 1 : 0, ["peer": "\(entry.node)"]) }
        family("thalweg_peer_round_trip_seconds", "The shortest of the last round trips to the member.")
        for peer in picture.nodes.first(where: { $0.node == picture.observer })?.heartbeat?.peers ?? [] {
            sample(peer.roundTripMicroseconds.map { Double($0) / 1e6 }, ["peer": "\(peer.node)"])
        }
        family("thalweg_leader_changes_total", "How often this node saw another node take the lead.")
        for runner in health.groups.served {
            sample(runner.vitals.leaderChanges.load(ordering: .relaxed), ["group": "\(runner.group)"])
        }
        family("thalweg_disk_stall_seconds", "How long the oldest open write to the log has taken so far.")
        sample(Double(health.runner.monitor.withLock { $0.diskWaitMilliseconds }) / 1_000)
        family("thalweg_certificate_expiry_timestamp_seconds", "When the certificates in use stop working.")
        sample([health.sensors.certificateExpiry, health.sensors.clientCertificateExpiry].compactMap { $0 }.min())
    }

    /// What is unknown has no sample.
    private mutating func addVerdict(_ verdict: HealthVerdict) {
        family("thalweg_member_healthy", "1 if the member has the data, as its leaders see it.")
        for member in verdict.members where member.condition != .unknown {
            sample(member.condition == .healthy ? 1 : 0, ["peer": "\(member.node)"])
        }
        family("thalweg_member_behind_entries", "The most committed entries that the member lacks in one group.")
        for member in verdict.members where member.replicas.keys.allSatisfy({ member.lag[$0] != nil }) {
            sample(member.lag.values.max(), ["peer": "\(member.node)"])
        }
    }

    private mutating func addAlarms(_ board: AlarmSnapshot, attempts: [String: (delivered: UInt64, failed: UInt64)]) {
        family("thalweg_alarm", "1 for each open alarm.")
        // Without their names alarms can look alike, and a series must not be there twice.
        var written: Set<[String]> = []
        for alarm in board.registry.views(at: board.now, where: { $0.isOpen }) {
            let (finding, state) = (alarm.finding, alarm.state.rawValue)
            // A kind of a later release might name a tenant.
            let isHidden = hasTenants && board.kinds[finding.kind]?.namesTenant != false
            let source = isHidden ? Self.anyName : finding.source
            guard written.insert([finding.kind, source, finding.severity.name, state]).inserted else { continue }
            sample(1, ["kind": finding.kind, "source": source, "severity": finding.severity.name, "state": state])
        }
        family("thalweg_notifications_total", "This node's attempts to notify a channel.")
        for channel in board.channels {
            sample(attempts[channel]?.delivered ?? 0, ["channel": channel, "result": "delivered"])
            sample(attempts[channel]?.failed ?? 0, ["channel": channel, "result": "failed"])
        }
    }

    private mutating func addBacklog(_ backlog: NodeFacts.Backlog?) {
        family("thalweg_incidents_open", "Incidents that wait for an operator.")
        sample(backlog?.openIncidents)
        family("thalweg_timers_due", "Timers that are due and had not fired when the state was last saved.")
        sample(backlog?.dueTimers)
        family("thalweg_timer_delay_seconds", "For how long the earliest of them has been due.")
        sample(backlog?.timerDelaySeconds)
        family("thalweg_schedule_overdue_seconds", "For how long the earliest schedule has been due.")
        sample(backlog?.scheduleDelaySeconds)
        family("thalweg_schedules_broken", "Schedules whose instants cannot be worked out.")
        sample(backlog?.brokenSchedules)
        family("thalweg_schedule_runs_lost", "Runs that were missed or have failed in the last hour.")
        sample(backlog?.lostRuns)
        family("thalweg_schedule_queue_age_seconds", "For how long the oldest event in a trigger's queue has waited.")
        sample(backlog.map { $0.lapses.map(\.queueSeconds).max() ?? 0 })
        family("thalweg_schedule_dead_letters", "Events of triggers that could not start, and wait for an operator.")
        sample(backlog.map { $0.lapses.map(\.deadLetters).reduce(0, +) })
        var jobs = backlog?.jobs ?? [:]
        if hasTenants, var all = jobs.values.max(by: { $0.oldestSeconds < $1.oldestSeconds }) {
            all.waiting = jobs.values.map(\.waiting).reduce(0, +)
            jobs = [Self.anyName: all]
        }
        let queues = jobs.sorted { ($1.value.waiting, $0.key) < ($0.value.waiting, $1.key) }
            .prefix(Self.jobTypeLimit)
        family("thalweg_jobs_waiting", "Jobs that wait for a worker.")
        for (type, queue) in queues { sample(queue.waiting, ["type": type]) }
        family("thalweg_job_wait_seconds", "For how long the oldest of them has waited.")
        for (type, queue) in queues { sample(queue.oldestSeconds, ["type": type]) }
    }

    private mutating func addProcess(_ facts: NodeFacts, started: WallTime) {
        family("thalweg_build_info", "Always 1; the labels say which program runs.")
        sample(1, ["version": facts.version, "feature_level": "\(facts.supportedLevel)"])
        family("thalweg_memory_limit_bytes", "The memory of the machine or of the control group.")
        sample(facts.memory?.limit)
        family("process_resident_memory_bytes", "Resident memory size in bytes.")
        sample(ProcessUsage.residentBytes)
        family("process_cpu_seconds_total", "Total user and system CPU time spent in seconds.")
        sample(ProcessUsage.processorSeconds)
        family("process_open_fds", "Number of open file descriptors.")
        sample(ProcessUsage.openFiles)
        family("process_max_fds", "Maximum number of open file descriptors.")
        sample(ProcessUsage.fileLimit)
        family("process_start_time_seconds", "Start time of the process since the Unix epoch in seconds.")
        sample(started.rawValue / 1_000)
    }

    private mutating func family(_ name: String, _ help: String) {
        self.name = name
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(name.hasSuffix("_total") ? "counter" : "gauge")\n"
    }

    /// Nil values are omitted.
    private mutating func sample<Value: Numeric>(_ value: Value?, _ labels: KeyValuePairs<String, String> = [:]) {
        guard let value else { return }
        let pairs = labels.map { "\($0.key)=\"\(NodeMetrics.escaped($0.value))\"" }.joined(separator: ",")
        text += pairs.isEmpty ? "\(name) \(value)\n" : "\(name){\(pairs)} \(value)\n"
    }
}
