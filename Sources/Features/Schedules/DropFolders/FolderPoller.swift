import Gateway
import Glibc
import Objects
import ProcessKit
import Schedules
import StateMachine
import System

/// Scans the folder of one schedule once a second, because network folders announce no changes. `.work` is its only
/// state, so after a crash it continues with the files there (`docs/internals/runners.md`).
struct FolderPoller {
    /// A schedule that takes files, or has taken some.
    struct Subject: Hashable, Sendable {
        var schedule: ScheduleAddress
        /// Nil once it takes none any more.
        var trigger: FileTrigger?
        var isPaused = false

        /// No name begins with an at sign, so no tenant reaches another's folders.
        func path(below root: String) -> String {
            "\(root)/\(schedule.tenantID == defaultTenantID ? "" : "@\(schedule.tenantID)/")\(schedule.name)"
        }
    }

    /// Files in `.work` at a time.
    private static let claimLimit = 200
    /// For how long a problem may last before the schedule counts as broken.
    private static let patience = Duration.seconds(60)

    /// For how long, and how many, files in `.done` are checked for a writer that could not be seen.
    private static let afterwatch = Duration.seconds(3_600)
    private static let afterwatchLimit = 1_000

    var store: ObjectStoring?
    /// False for a folder that may be another cluster's, until this one knows one of its claims.
    var isOwn = true
    private let writers: Writers
    private let subject: Subject
    private let root: String
    private let path: String
    private let commands: any CommandGateway
    private let logger: Logger
    private let began = ContinuousClock.now
    private var settling = FileSettling()
    /// A file is read again only if it has changed.
    private var offers: [DropFolder.Claim: (command: OfferFile, stamp: FileSettling.Stamp)] = [:]
    private var done: [(claim: DropFolder.Claim, stamp: FileSettling.Stamp, at: ContinuousClock.Instant)] = []
    /// A file that is not taken because it is still open.
    private var awaited: String?
    /// The claims that have a verdict, and the names of those that have none, which later files must not overtake.
    private var accepted: Set<DropFolder.Claim> = []
    private var untaken: Set<String> = []
    private var mayGiveBack = false
    private var announcedAt: ContinuousClock.Instant?
    /// The files in `.work` that are dead letters, or cannot be read or moved. They do not count towards `claimLimit`.
    private var stuckCount = 0
    private var nextRepairCheck = ContinuousClock.now
    /// The problem that was last reported to the schedule.
    private var reported: (problem: String, at: ContinuousClock.Instant)?

    init(_ subject: Subject, root: String, writers: Writers, commands: any CommandGateway, logger: Logger) {
        path = subject.path(below: root)
        (self.root, self.writers) = (root, writers)
        (self.subject, self.commands, self.logger) = (subject, commands, logger)
    }

    /// Until its task is cancelled. Without a trigger, until the claimed files have their places.
    mutating func run() async {
        guard subject.trigger != nil else { return await windUp() }
        var (trouble, lastWorked) = (String?.none, ContinuousClock.now)
        await every(.seconds(1)) {
            await announce()
            do {
                try await inspect()
                (trouble, lastWorked) = (nil, .now)
            } catch  where "\(error)" != trouble {
                trouble = "\(error)"
                logger.warning("cannot process a drop folder", metadata: ["folder": "\(path)", "error": "\(error)"])
            } catch {}
            let problem = trouble ?? awaited.map { "'\($0)' waits, because it is still open for writing" }
            await report(problem.map { "in \(path): \($0)" }, isLasting: .now - lastWorked >= Self.patience)
        }
    }

    private mutating func windUp() async {
        await waitUntil(pause: .seconds(isOwn ? 2 : 60)) {
            let path = path
            // A link may lead to the folder of the trigger's successor, whose claims must stay.
            let kind = try? await blocking { DropFolder.kind(of: path) }
            guard let kind, kind != 0 else { return true }
            mayGiveBack = kind == S_IFDIR
            // A failure shows on no schedule, and the next round tries again.
            return (try? await inspect()) != nil && offers.isEmpty
        }
    }

    private mutating func announce() async {
        guard announcedAt.map({ .now - $0 >= .seconds(WatchFolder.paceSeconds) }) ?? true else { return }
        announcedAt = .now
        let command = Command(WatchFolder(subject.schedule, folder: path))
        _ = await commands.submit(command, options: RequestOptions(timeout: .seconds(2)))
    }

    /// Shows a problem on the schedule. A report that is lost is soon repeated, and one that is not withdrawn lapses.
    private mutating func report(_ problem: String?, isLasting: Bool) async {
        let isDue = reported.map { .now - $0.at >= .seconds(ReportFolder.lifetimeSeconds / 3) } ?? false
        guard problem != reported?.problem || isDue else { return }
        reported = problem.map { ($0, .now) }
        let report = ReportFolder(subject.schedule, problem: problem, isLasting: isLasting)
        _ = await commands.submit(Command(report), options: RequestOptions())
    }

    /// Not on a queue: hanging folders would use up the threads that also save the node's state.
    private func blocking<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await onOwnThread(body)
    }

    /// Claims the files that are whole.
    ///
    /// - Returns: why one of them cannot be taken.
    private mutating func claimFiles(in folder: DropFolder, for trigger: FileTrigger) async throws -> (any Error)? {
        let (path, writers) = (path, writers)
        let number = try await blocking { writers.follow(path) }
        awaited = nil
        guard !subject.isPaused else { return nil }
        let (waiting, claimed) = try await blocking {
            (try folder.waiting(matching: trigger.pattern), try folder.claims())
        }
        let now = Int64((ContinuousClock.now - began) / .milliseconds(1))
        var room = Self.claimLimit + stuckCount - claimed.count
        var failure: (any Error)? = waiting.failure
        for name in settling.settled(waiting.found, for: trigger, now: now) where room > 0 {
            do {
                guard try await blocking({ !folder.isOpenForWriting(name, by: writers, as: number) }) else {
                    awaited = awaited ?? name
                    continue
                }
                try await blocking { try folder.claim(name) }
                room -= 1
            } catch {
                failure = failure ?? error
            }
        }
        return failure
    }

    private mutating func inspect() async throws {
        let (root, path) = (root, path)
        let folder = try await blocking {
            // Making it would hide a share that is not mounted.
            guard access(root, F_OK) == 0 else { throw FolderFailure("find '\(root)'") }
            return try DropFolder(path)
        }
        // One file that cannot be moved or read must not hold up the others.
        var failure: (any Error)?
        if let trigger = subject.trigger { failure = try await claimFiles(in: folder, for: trigger) }
        done = done.suffix(Self.afterwatchLimit).filter { .now - $0.at < Self.afterwatch }
        let stamps = Dictionary(done.map { ($0.claim, $0.stamp) }) { $1 }
        let reopened = try await blocking { folder.reopen(stamps) }
        done.removeAll { reopened.contains($0.claim) }
        let claims = try await blocking { try folder.claims() }
        offers = offers.filter { [known = Set(claims)] in known.contains($0.key) }
        accepted.formIntersection(claims)
        stuckCount = 0
        untaken = []
        for claim in claims where !Task.isCancelled && !untaken.contains(claim.fileName) {
            do {
                guard try await follow(claim, in: folder) else { break }
            } catch {
                if !accepted.contains(claim) { untaken.insert(claim.fileName) }
                failure = failure ?? error
                stuckCount += 1
            }
        }
        if let failure { throw failure }
        try await settleRepaired(in: folder)
    }

    /// Moves the files on whose failed runs were run again and have completed. The more there are, the less often.
    private mutating func settleRepaired(in folder: DropFolder) async throws {
        guard .now >= nextRepairCheck else { return }
        let failed = Dictionary(grouping: try await blocking { try folder.failedClaims() }, by: \.id)
        nextRepairCheck = .now + .milliseconds(1_500 + 20 * failed.count)
        let question = Command(FindRepairedFiles(subject.schedule, claims: failed.keys.sorted()))
        guard !failed.isEmpty, case .answered(let answer) = await commands.submit(question, options: RequestOptions())
        else { return }
        for claim in FindRepairedFiles.claims(in: answer) {
            try await blocking { try folder.settleRepaired(failed[claim] ?? []) }
        }
    }

    /// - Returns: false if the group does not respond; the next scan retries in the same order.
    private mutating func follow(_ claim: DropFolder.Claim, in folder: DropFolder) async throws -> Bool {
        let schedule = subject.schedule
        guard let stamp = try await blocking({ folder.stamp(of: claim) }) else { return true }
        if offers[claim]?.stamp != stamp {
            offers[claim] = try await blocking { try folder.offer(of: claim, to: schedule) }.map { ($0, stamp) }
        }
        guard let offer = offers[claim]?.command else { return true }
        guard case .answered(let answer) = await commands.submit(Command(offer), options: RequestOptions()) else {
            return false
        }
        guard let verdict = answer.as(FileVerdict.self) else { return true }
        if verdict.place != .inbox { isOwn = true }
        if verdict.place != .inbox, verdict.place != .collection { accepted.insert(claim) }
        switch verdict.place {
        case .wait: if verdict.reason != nil { stuckCount += 1 }
        case .inbox:
            if subject.trigger != nil { untaken.insert(claim.fileName) }
            guard isOwn, mayGiveBack else { break }
            try await blocking {
                if let doubt = verdict.reason {
                    try folder.settle(claim, failure: doubt)
                } else {
                    try folder.giveBack(claim)
                }
            }
        case .done, .failed:
            try await blocking { try folder.settle(claim, failure: verdict.reason) }
            if verdict.place == .done { done.append((claim, stamp, .now)) }
        case .collection:
            // This node may not know the new definition yet.
            guard let store, let collection = subject.trigger?.collection else { return false }
            guard let file = try await blocking({ try folder.openFile(of: claim) }) else { return true }
            defer { close(file) }
            let name = ObjectName(
                "\(schedule.name)/\(claim.id)/\(claim.fileName)",
                in: collection,
                tenantID: schedule.tenantID
            )
            let path = try await store(file, offer.size, name)
            offers[claim]?.command.path = path
            return try await follow(claim, in: folder)
        }
        return true
    }
}
