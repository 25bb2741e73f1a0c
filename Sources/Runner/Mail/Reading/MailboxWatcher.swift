import Foundation
import JSON
package import JobKit
import MailTransport
import ProcessKit

/// The trigger `mailbox`. For each mail it stores the objects, commits the run together with the mail's UID, and only
/// then moves the mail. Whichever of these a crash interrupts, the next watcher neither loses nor repeats the run.
///
/// A mail that cannot be delivered or moved stays in the folder. The watcher deals with the others, and then fails, so
/// that the schedule shows the error and the next watcher tries again.
package struct MailboxWatcher: TriggerWatcher {
    package static let kind = "mailbox"

    /// Servers end a session that is silent for 30 minutes.
    private static let longestWaitSeconds = 25 * 60
    /// When so many mails have failed, the cause is not in the mails.
    private static let failureLimit = 100

    private let watch: Watch
    private let settings: MailboxSettings
    private let account: MailAccount
    private var session: IMAPSession
    private var cursor: MailboxCursor
    /// Of the current scan of the folder.
    private var failures: [(uid: Int64, reason: String)] = []

    private var attempt: Attempt { watch.context.attempt }

    package static func watch(_ watch: Watch) async throws {
        let (settings, account) = (try MailboxSettings(watch.arguments), try MailAccount(.imap, watch.context))
        try await watch.context.talking {
            try ParsedMail.checkParser(watch.context.attempt)
            while true {
                var watcher = try MailboxWatcher(watch, settings, account)
                try watcher.run()
                MonotonicClock.sleep(seconds: 0.5)
            }
        }
    }

    private init(_ watch: Watch, _ settings: MailboxSettings, _ account: MailAccount) throws {
        (self.watch, self.settings, self.account) = (watch, settings, account)
        session = try IMAPSession(account)
        cursor = MailboxCursor(watch.cursor, user: account.connection.settings["user"] ?? "")
    }

    /// Returns if a session that has worked is lost. That is routine, for example when a token expires.
    private mutating func run() throws {
        defer { session.logOut() }
        try catchUp()
        do {
            while true {
                watch.markHealthy()
                try session.waitForMail(seconds: min(settings.pollSeconds, Self.longestWaitSeconds))
                try catchUp()
            }
        } catch let failure as MailFailure where failure.isOfNetwork {
            attempt.note("Connecting again: \(failure)")
        }
    }

    /// - Returns: the folder's validity, if the cursor's UIDs do not apply to it.
    private func openFolder() throws -> String? {
        let state = try session.open(settings.folder, isReadOnly: settings.moveTo == nil)
        let validity = "\(state.validity) \(account.server.host)"
        // A folder that is restored from a backup can keep its UIDVALIDITY, and use UIDs again.
        let isRestored = state.nextUID.map { $0 > 0 && $0 <= cursor.uid } ?? false
        return cursor.validity != validity || isRestored ? validity : nil
    }

    /// Delivers all mails that the folder has after the cursor, and then those that have failed before.
    private mutating func catchUp() throws {
        let today = MailboxCursor.today
        if let validity = try openFolder() {
            if cursor.validity != nil { attempt.note("The folder's mails have new UIDs, and are read again.") }
            cursor.restart(validity: validity, highestUID: try session.search("ALL").last ?? 0)
            try saveCursor()
        }
        cursor.undelivered = try session.remaining(of: cursor.undelivered)
        cursor.unmoved = settings.moveTo == nil ? [] : try session.remaining(of: cursor.unmoved)
        let earlier = cursor.undelivered.union(cursor.unmoved).sorted()
        for uid in try newMails() {
            guard cursor.undelivered.count + cursor.unmoved.count < Self.failureLimit else { break }
            try process(uid)
        }
        let wasFull = cursor.undelivered.count + cursor.unmoved.count >= Self.failureLimit
        for uid in earlier { try process(uid) }
        if wasFull { session.hasNews = true } else if failures.isEmpty { cursor.finish(on: today) }
        try saveCursor()
        guard let first = failures.first else { return }
        let others = failures.count > 1 ? " So do \(failures.count - 1) others." : ""
        throw MailFailure(
            "IMAP",
            "The mail with the UID \(first.uid) stays in \(quoted(settings.folder)): \(first.reason).\(others) "
                + "It is tried again; to give up, take it out of the folder"
        )
    }

    private func newMails() throws -> [Int64] {
        // A range up to * always includes the last mail.
        let uids = try session.search("UID \(min(cursor.uid + 1, Int64(UInt32.max))):*").filter { $0 > cursor.uid }
        guard settings.moveTo == nil, let since = cursor.rescanSince else { return uids }
        let recent = Set(try session.search("SINCE \(since)"))
        return uids.filter { $0 > cursor.rescanThrough || recent.contains($0) }
    }

    /// Delivers and moves one mail, or notes why it cannot.
    private mutating func process(_ uid: Int64) throws {
        // A connection that breaks by chance must not change the order of runs, so a new mail gets a second try.
        let isNew = uid > cursor.uid
        if isNew {
            cursor.uid = uid
            cursor.undelivered.insert(uid)
        }
        for isLastTry in isNew ? [false, true] : [true] {
            do {
                if cursor.undelivered.contains(uid) { try deliver(uid) }
                if let folder = settings.moveTo, cursor.unmoved.contains(uid) { try session.move(uid, to: folder) }
                cursor.unmoved.remove(uid)
                return
            } catch {
                try attempt.check()
                if isLastTry { failures.append((uid, (error as? JobFailure)?.text ?? "\(error)")) }
                // After anything but a refusal, the session may be in the middle of a response.
                if (error as? MailFailure)?.code != "IMAP" { try reconnect() }
            }
        }
    }

    private mutating func reconnect() throws {
        session.logOut()
        session = try IMAPSession(account)
        guard try openFolder() == nil else { throw MailFailure.network("the folder's mails have new UIDs") }
    }

    /// Commits the mail's run, unless somebody has removed the mail meanwhile.
    private mutating func deliver(_ uid: Int64) throws {
        let announced = try session.size(of: uid)
        let (scratch, isTooLarge) = (try ScratchFile(), announced ?? 0 > ReceivedMail.byteLimit)
        var size = 0
        // Some servers only estimate the size.
        let isFound = try session.fetch(uid, onlyHeaders: isTooLarge) { piece in
            size += piece.count
            if size <= ReceivedMail.byteLimit { try scratch.write(piece) }
        }
        var next = cursor
        next.undelivered.remove(uid)
        if isFound, size > 0 {
            if settings.moveTo != nil { next.unmoved.insert(uid) }
            let mail = try ReceivedMail(scratch.source(), watch, settings)
            let (id, trigger) = (mail.eventID, try mail.store(size: isTooLarge ? announced ?? size : size))
            _ = try attempt.wait { [watch, next] in
                try await watch.deliver(id: id, trigger: trigger, cursor: next.json)
            }
        } else if try !session.remaining(of: [uid]).isEmpty {
            throw MailFailure("IMAP", "\(session.server) sent no content for it")
        }
        cursor = next
    }

    private func saveCursor() throws {
        try attempt.wait { [watch, cursor] in try await watch.save(cursor: cursor.json) }
    }
}
