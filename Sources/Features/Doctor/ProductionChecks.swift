import Alarms
import AlarmsFeature
import Basics
import DrillsModel
import Gateway
import HTTPAPI
import Identity
import SetupFeature
import StateMachine

/// The precautions that a cluster needs in production. A trial works without them, so they are not findings.
struct ProductionChecks {
    private static let drillDays: Int64 = 90

    static let route = Route(
        .GET,
        "/thalweg/v1/checkup/production",
        "List what the cluster lacks for production",
        needs: .administrator,
        gives: ProductionGaps.shape,
        note: "The checks are `backups`, `channel`, `kit` and `drill`"
    ) { call in
        let checks = ProductionChecks(call: call, health: try call.health())
        let found = try await [checks.backups(), checks.channel(), checks.kit(), checks.drill()]
        return .message(ProductionGaps(missing: found.compactMap { $0 }))
    }

    let call: Call
    let health: any HealthGateway

    private func backups() async -> Diagnosis? {
        let alarms = health.board.registry.alarms.filter { $0.isOpen && $0.isPresent }
        if let alarm = alarms.first(where: { $0.finding.kind.hasPrefix("backup-") }) {
            return Diagnosis("backups", alarm.finding.summary, fix: "See 'thalweg alarms'.")
        }
        guard let status = await call.backend.administration.backupStatus() else {
            // Of another node's backups, only the alarms are known here.
            if health.picture.nodes.contains(where: { $0.heartbeat?.backupAgeSeconds != nil }) { return nil }
            return Diagnosis("backups", "No node takes backups.", fix: "Run 'thalweg backup enable'.")
        }
        let fix = "Check '\(status.directory)', then run 'thalweg backup create'."
        if let failure = status.failure ?? status.archiveFailure ?? status.verificationFailure {
            return Diagnosis("backups", "A backup or its trial restore has failed: \(failure)", fix: fix)
        }
        return status.backups.isEmpty ? Diagnosis("backups", "There is no backup yet.", fix: fix) : nil
    }

    private func channel() async throws -> Diagnosis? {
        let channels = health.board.channels
        guard let first = channels.first else {
            let fix = "Add one in the console, or run 'thalweg settings set alarms FILE'."
            return Diagnosis("channel", "There is no alarm channel, so nobody is notified of a failure.", fix: fix)
        }
        guard call.backend.gate != nil else {
            let problem = "Without --auth there is no audit log, so tests of alarm channels are not recorded."
            return Diagnosis("channel", problem, fix: "Turn on --auth, then run 'thalweg alarms test \(first)'.")
        }
        for channel in channels where try await isTested(channel) { return nil }
        return Diagnosis("channel", "No alarm channel has passed a test.", fix: "Run 'thalweg alarms test \(first)'.")
    }

    /// Whether its latest test succeeded, and it was not edited afterwards.
    private func isTested(_ channel: String) async throws -> Bool {
        let filter = SearchFilter.compare(field: View.auditLog.position("entityKey"), .equal, values: [.text(channel)])
        for entry in try await newest(of: .auditLog, by: "timestamp", filter) {
            let operation = entry.text("operation", of: .auditLog)
            let hasSucceeded = entry.text("result", of: .auditLog) == "SUCCESS"
            if operation.hasSuffix("/alarms/test") { return hasSucceeded }
            if hasSucceeded, operation.contains("channels/") { return false }
        }
        return false
    }

    private func kit() async -> Diagnosis? {
        guard let isCurrent = await call.isRecoveryKitCurrent() else {
            let problem = "There is no recovery kit, because this server was not made by 'thalweg cluster setup'."
            return Diagnosis("kit", problem, fix: "Run that command here, or keep copies of all key files elsewhere.")
        }
        let problem = "No recovery kit holds all the keys that the cluster needs."
        return isCurrent ? nil : Diagnosis("kit", problem, fix: AlarmKind.recoveryKitStale.nextStep)
    }

    private func drill() async throws -> Diagnosis? {
        let fix = "With three nodes or more, run 'thalweg drill transfer --cluster URL'."
        let since = SystemClock.now.rawValue - Self.drillDays * 86_400_000
        // Restarts and upgrades are recorded as drills, but check nothing.
        let states = try await newest(of: .drill, by: "startDate", .all([]))
            .filter { RestartPlan.Purpose(rawValue: $0.text("scenario", of: .drill)) == nil }
            .filter { $0.integer("startDate", of: .drill) ?? 0 >= since }.map { $0.text("state", of: .drill) }
        guard let latest = states.first(where: [DrillState.passed.word, DrillState.failed.word].contains) else {
            return Diagnosis("drill", "No drill has passed in the last \(Self.drillDays) days.", fix: fix)
        }
        let failure = Diagnosis("drill", "The latest drill failed.", fix: "Read its report, and then repeat it.")
        return latest == DrillState.passed.word ? nil : failure
    }

    private func newest(of view: View, by field: String, _ filter: SearchFilter) async throws -> [ViewRow] {
        let sort = [SearchSort(field: view.position(field), isDescending: true)]
        return try await call.page(SearchRequest(view: view, filter: filter, sort: sort, limit: 1_000)).rows
    }
}
