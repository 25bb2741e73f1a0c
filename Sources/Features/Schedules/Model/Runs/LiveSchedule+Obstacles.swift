import Basics
import Records
import StateMachine

/// Stops the queue while no event could start, whatever its content. The events then keep their order.
extension LiveSchedule {
    /// Milliseconds until a stopped queue is tried again.
    static let obstacleRetry: Int64 = 5_000
    static let quotaObstacle = "its events wait for room in the quota of its tenant"

    /// Whether the first run of the queue has to stay there. If not, it has taken its room in the tenant's quota.
    func isStopped(before run: RunRecord) throws -> Bool {
        try setObstacle(run.cause.isEvent ? obstacle(to: run) : nil)
        return progress.obstacle != nil
    }

    private func obstacle(to run: RunRecord) throws -> String? {
        guard try definition.publication == nil else { return nil }
        // The event's content does not matter, so it need not be parsed.
        let order = try order(for: self.run("", cause: run.cause, at: now))
        if let reason = try transaction.runtime(Scheduler.self).engine.obstacle(to: order, in: transaction) {
            return "its events wait: " + String(reason.unicodeScalars.prefix(500))
        }
        return try takeRoom() ? nil : Self.quotaObstacle
    }

    private func takeRoom() throws -> Bool {
        guard row.tenantID != defaultTenantID else { return true }
        let rooms = state.rows(TenantRoomRecord.self)
        guard var tenant = try rooms.scan(TenantRoomRecord.ofTenant, [.text(row.tenantID)], limit: 1).first else {
            return true
        }
        let hasRoom = tenant.room > 0 && tenant.validUntil > now
        if hasRoom {
            tenant.room -= 1
        } else if tenant.waiting.contains(row.name) {
            return false
        } else {
            tenant.waiting.append(row.name)
        }
        try transaction.emit(TenantRoomSaved(tenant))
        return hasRoom
    }

    func setObstacle(_ obstacle: String?) throws {
        let earlier = exchange(&progress.obstacle, with: obstacle)
        guard earlier != nil, earlier != obstacle, progress.state != .paused else { return }
        // The obstacle has hidden the state and the reason.
        progress.state = .active
        try replan()
    }
}
