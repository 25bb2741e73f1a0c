import JobKit
package import MailTransport
import System

extension SMTPSession: ReusableSession {}

/// Sends mail over idle or new sessions, and limits how many of an account's are busy.
///
/// Unchecked: `changed` guards all state.
final class SMTPPool: JobResource, @unchecked Sendable {
    private let changed = MonotonicCondition()
    private var lent: [Connection: Int] = [:]

    init(_ allowances: Allowances) {}

    /// Blocks, also while all connections that the account may have are busy.
    func send(_ mail: OutgoingMail, through account: MailAccount, _ context: JobContext) throws -> SMTPSession.Receipt {
        let attempt = context.attempt
        try takePlace(account.connection, attempt)
        defer { freePlace(account.connection) }
        let pool = SessionPool(account.connection, context)
        func send(over session: SMTPSession) throws -> SMTPSession.Receipt {
            let receipt = try session.send(mail, deferral: .failsMail)
            if let pool { pool.keep(session, idleSeconds: 20) } else { session.quit() }
            return receipt
        }
        if let kept = pool?.take(SMTPSession.self) {
            kept.socket.check = attempt.check
            do {
                let seconds = Int(SessionPool.patienceMilliseconds / 1_000)
                if kept.responds(withinSeconds: seconds) { return try send(over: kept) }
            } catch is MailFailure where !kept.hasBegun {
                // Servers end sessions that are idle or have carried many mails, and tokens expire.
            }
            kept.quit()
        }
        return try send(over: SMTPSession(account))
    }

    private func takePlace(_ connection: Connection, _ attempt: Attempt) throws {
        let limit = connection.settings["maxConnections"].flatMap { Int($0) } ?? SMTPConnection.defaultConnections
        changed.lock()
        defer { changed.unlock() }
        while lent[connection, default: 0] >= limit {
            try attempt.check()
            _ = changed.wait(until: MonotonicCondition.deadline(after: 0.1))
        }
        lent[connection, default: 0] += 1
    }

    private func freePlace(_ connection: Connection) {
        changed.lock()
        defer { changed.unlock() }
        lent[connection] = lent[connection].flatMap { $0 > 1 ? $0 - 1 : nil }
        changed.broadcast()
    }
}
