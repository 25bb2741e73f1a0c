import Basics
import Gateway
import HTTPAPI
import InstanceRecords
import ProcessEngine
import Records
import Runners
import StateMachine

/// Takes and releases locks for jobs.
enum LockRoute {
    private static let nameBytes = 256
    private static let branchBytes = 4_096
    /// A century in milliseconds, for a lock without `timeToLive`. Every row needs an expiry that timers can hold.
    private static let lifetime: Int64 = 36_525 * 86_400_000

    @Sendable
    static func handle(_ call: Call) async throws -> Response {
        let object = try call.object()
        let claim = try await call.claim(in: object, kind: "lock")
        let body = try JobLockRequest(request: object)
        var lock = LockRecord.blank
        (lock.name, lock.holder) = (body.name, body.holder)
        (lock.tenantID, lock.instanceKey) = (claim.tenantID, claim.processInstanceKey)
        let holderBytes = lock.holder.hasPrefix(LockRecord.branchPrefix) ? branchBytes : nameBytes
        guard lock.name.utf8.count <= nameBytes, lock.holder.utf8.count <= holderBytes else {
            throw Problem.invalid("'name' and 'holder' must have at most \(nameBytes) bytes")
        }
        var token: Key?
        if body.isRelease {
            _ = try await call.submitAsNode(ReleaseLocks(lock.released(among: try await holders(of: lock, call))))
        } else {
            let command = AcquireLock(lock, permits: body.permits, timeToLive: body.timeToLive ?? lifetime)
            token = try await acquire(command, call)
            if token == nil, try await freeAbandoned(lock, call) { token = try await acquire(command, call) }
        }
        return .message(JobLockAnswer(token: token?.counter, jobAge: claim.age))
    }

    private static func acquire(_ command: AcquireLock, _ call: Call) async throws -> Key? {
        guard case .made(let key, _) = try await call.submitAsNode(command) else { return nil }
        return key
    }

    private static func holders(of lock: LockRecord, _ call: Call) async throws -> [LockRecord] {
        try await call.rows(of: .lock, named: lock.name, tenantID: lock.tenantID).map(LockRecord.holder(in:))
    }

    /// Releases the locks of ended instances, and of ended items of the waiter's loop. Those may be in other groups,
    /// so the lock's own group cannot know.
    ///
    /// - Returns: whether there were any.
    private static func freeAbandoned(_ waiter: LockRecord, _ call: Call) async throws -> Bool {
        func ended(_ keys: [Int64], in view: View) async throws -> Set<Int64> {
            guard !keys.isEmpty else { return [] }
            let running = try await call.currentRows(of: view, .running(among: keys.map { .integer($0) }, in: view))
            return Set(keys).subtracting(running.compactMap { $0.integer(view.fields[0].name, of: view) })
        }
        let holders = try await holders(of: waiter, call)
        guard !holders.isEmpty else { return true }
        let instances = try await ended(holders.map(\.instanceKey.rawValue), in: .processInstance)
        let items = try await ended(holders.compactMap { $0.item(beside: waiter) }, in: .elementInstance)
        let abandoned = holders.filter {
            instances.contains($0.instanceKey.rawValue) || $0.item(beside: waiter).map(items.contains) == true
        }
        if !abandoned.isEmpty { _ = try await call.submitAsNode(ReleaseLocks(abandoned)) }
        return !abandoned.isEmpty
    }
}

extension LockRecord {
    /// What identifies the holder in a row of the view.
    static func holder(in row: ViewRow) -> LockRecord {
        var lock = LockRecord.blank
        (lock.tenantID, lock.name) = (row.text("tenantId", of: .lock), row.text("name", of: .lock))
        lock.instanceKey = Key(row.integer("holderInstanceKey", of: .lock) ?? 0)
        lock.holder = row.text("holder", of: .lock)
        return lock
    }
}
