import JobKit
import MailTransport
import Waiting

/// A runner's connections to SMTP servers. They are keyed by all of a connection's settings and secrets, so only a job
/// with the same secret gets a session that is logged in.
///
/// Unchecked: `changed` guards all state, and a session belongs to one thread while it is lent.
final class SMTPPool: JobResource, @unchecked Sendable {
    private static let idleMilliseconds: Int64 = 20_000

    private let changed = MonotonicCondition()
    /// The longest unused first.
    private var idle: [(connection: Connection, session: SMTPSession, since: Int64)] = []
    private var lent: [Connection: Int] = [:]
    private var isSwept = false

    init(_ allowances: Allowances) {}

    func shutDown() async { _ = closeIdle(before: .max) }

    /// Blocks, also while all connections that the account may have are busy.
    func send(_ mail: OutgoingMail, through account: MailAccount, _ attempt: Attempt) throws -> SMTPSession.Receipt {
        let kept = try borrow(account.connection, attempt)
        var reusable: SMTPSession?
        defer { giveBack(reusable, account.connection) }
        func send(over session: SMTPSession) throws -> SMTPSession.Receipt {
            session.socket.check = attempt.check
            let receipt = try session.send(mail, deferral: .failsMail)
            reusable = session
            return receipt
        }
        if let kept {
            do {
                return try send(over: kept)
            } catch is MailFailure where !kept.hasBegun {
                // Servers end sessions that are idle or have carried many mails, and tokens expire.
                kept.quit()
            }
        }
        return try send(over: SMTPSession(account))
    }

    /// - Returns: nil if the caller may open a new session.
    private func borrow(_ connection: Connection, _ attempt: Attempt) throws -> SMTPSession? {
        let limit = connection.settings["maxConnections"].flatMap { Int($0) } ?? SMTPConnection.defaultConnections
        changed.lock()
        defer { changed.unlock() }
        while lent[connection, default: 0] >= limit {
            try attempt.check()
            _ = changed.wait(until: MonotonicCondition.deadline(after: 0.1))
        }
        lent[connection, default: 0] += 1
        return idle.lastIndex { $0.connection == connection }.map { idle.remove(at: $0).session }
    }

    private func giveBack(_ session: SMTPSession?, _ connection: Connection) {
        changed.lock()
        defer { changed.unlock() }
        lent[connection] = lent[connection].flatMap { $0 > 1 ? $0 - 1 : nil }
        changed.broadcast()
        guard let session else { return }
        idle.append((connection, session, Attempt.now))
        guard !exchange(&isSwept, with: true) else { return }
        Task.detached { [weak self] in
            repeat {
                try? await Task.sleep(for: .seconds(5))
            } while self?.closeIdle(before: Attempt.now - Self.idleMilliseconds) == true
        }
    }

    /// - Returns: whether any are left.
    private func closeIdle(before time: Int64) -> Bool {
        changed.lock()
        defer { changed.unlock() }
        while let first = idle.first, first.since < time { idle.removeFirst().session.quit() }
        isSwept = !idle.isEmpty
        return isSwept
    }
}
