package import JSON
import Synchronization
import System

/// A login to a server that can serve one job after another. Only one thread has it at a time.
package protocol ReusableSession: AnyObject {
    /// Must not wait for the server.
    func quit()
}

/// One job's access to the idle sessions of its tenant and connection.
package struct SessionPool: Sendable {
    /// The setting with which a connection turns reuse off.
    package static let setting = "keepOpen"
    /// How long a server may take to show that a session is alive, or to reset it.
    package static let patienceMilliseconds: Int64 = 2_000

    private let sessions: IdleSessions
    private let key: IdleSessions.Key

    /// Nil if the work must log in itself, as the test of a connection does.
    package init?(_ connection: Connection, _ context: JobContext) {
        guard context.keepsSessions, let tenantID = context.tenantID, connection.settings[Self.setting] != "false"
        else { return nil }
        self.init(connection, tenantID: tenantID, context)
    }

    init(_ connection: Connection, tenantID: String, _ context: JobContext) {
        sessions = context.shared(IdleSessions.self)
        key = IdleSessions.Key(tenantID: tenantID, connection: connection)
    }

    package static func problem(in settings: JSONObject) -> String? {
        guard let value = settings[setting]?.stringValue, Bool(value) == nil else { return nil }
        return "The setting '\(setting)' must be true or false"
    }

    /// The most recently used one, so that those which are not needed expire. The caller checks that it is alive.
    package func take<Session: ReusableSession>(_ type: Session.Type) -> Session? { sessions.take(key) as? Session }

    /// - Parameters:
    ///   - session: holds nothing of the job any more.
    ///   - openedAt: by `Attempt.now`.
    ///   - idleSeconds: short by default, because an idle session counts against the server's limits.
    package func keep(_ session: some ReusableSession, openedAt: Int64? = nil, idleSeconds: Int64 = 5) {
        let oldAt = openedAt.map { $0 + IdleSessions.lifeMilliseconds } ?? .max
        let expiresAt = min(Attempt.now + idleSeconds * 1_000, oldAt)
        sessions.add(IdleSessions.Entry(key: key, session: session, expiresAt: expiresAt))
    }
}

/// The sessions that a runner keeps between jobs.
private final class IdleSessions: JobResource {
    /// Each job fetches its connection anew, so after a change or a revocation no job has the old key.
    struct Key: Equatable {
        let tenantID: String
        let connection: Connection
    }

    /// Unchecked: nobody else has a session while it is idle.
    struct Entry: @unchecked Sendable {
        let key: Key
        let session: any ReusableSession
        let expiresAt: Int64
    }

    private struct State {
        /// The longest unused first.
        var entries: [Entry] = []
        var isSwept = false
    }

    /// Bounds how late a change on the server's side takes effect, such as a locked account or a new address.
    static let lifeMilliseconds: Int64 = 60_000
    private static let limit = 32

    private let state = Mutex(State())

    init(_ allowances: Allowances) {}

    func shutDown() async { close(expiredAt: .max) }

    func take(_ key: Key) -> (any ReusableSession)? {
        close(expiredAt: Attempt.now)
        let entry: Entry? = state.withLock { state in
            guard let index = state.entries.lastIndex(where: { $0.key == key }) else { return nil }
            return state.entries.remove(at: index)
        }
        return entry?.session
    }

    func add(_ entry: Entry) {
        let surplus: Entry? = state.withLock { state in
            state.entries.append(entry)
            if !exchange(&state.isSwept, with: true) { Task.detached { await self.sweep() } }
            return state.entries.count > Self.limit ? state.entries.removeFirst() : nil
        }
        surplus?.session.quit()
    }

    /// Until no session is left.
    private func sweep() async {
        await waitUntil(pause: .seconds(1), sleepsFirst: true) {
            close(expiredAt: Attempt.now)
            return state.withLock { state in
                state.isSwept = !state.entries.isEmpty
                return !state.isSwept
            }
        }
    }

    private func close(expiredAt time: Int64) {
        let expired = state.withLock { state in
            defer { state.entries.removeAll { $0.expiresAt <= time } }
            return state.entries.filter { $0.expiresAt <= time }
        }
        for entry in expired { entry.session.quit() }
    }
}
