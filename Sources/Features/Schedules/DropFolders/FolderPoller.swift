import Dispatch
import Gateway
import Glibc
import Logs
import Objects
import Outcomes
import Schedules
import StateMachine

/// Scans the folder of one schedule once a second, because network folders announce no changes. `.work` is its only
/// state, so after a crash it continues with the files there (`docs/internals/runners.md`).
struct FolderPoller {
    /// A schedule that takes files.
    struct Subject: Hashable, Sendable {
        var schedule: ScheduleAddress
        var trigger: FileTrigger
        var isPaused: Bool
    }

    /// Files in `.work` at a time.
    private static let claimLimit = 200
    /// For how long a problem may last before the schedule counts as broken.
    private static let patience = Duration.seconds(60)

    var store: ObjectStoring?
    private let subject: Subject
    private let path: String
    private let commands: any CommandGateway
    private let logger: Logger
    /// A queue of its own, so that a hanging share blocks no other.
    private let queue = DispatchQueue(label: "drop-folder")
    private let began = ContinuousClock.now
    private var settling = FileSettling()
    /// Each file is read once.
    private var offers: [DropFolder.Claim: OfferFile] = [:]
    /// The files in `.work` that are dead letters, or cannot be read or moved. They do not count towards `claimLimit`.
    private var stuckCount = 0
    private var nextRepairCheck = ContinuousClock.now
    /// The problem that was last reported to the schedule.
    private var reported: (problem: String, at: ContinuousClock.Instant)?

    init(_ subject: Subject, root: String, commands: any CommandGateway, logger: Logger) {
        let schedule = subject.schedule
        // No name begins with an at sign, so no tenant reaches another's folders.
        path = "\(root)/\(schedule.tenantID == defaultTenantID ? "" : "@\(schedule.tenantID)/")\(schedule.name)"
        (self.subject, self.commands, self.logger) = (subject, commands, logger)
    }

    /// Until its task is cancelled.
    mutating func run() async {
        var (trouble, lastWorked) = (String?.none, ContinuousClock.now)
        repeat {
            do {
                try await inspect()
                (trouble, lastWorked) = (nil, .now)
            } catch  where "\(error)" != trouble {
                trouble = "\(error)"
                logger.warning("cannot process a drop folder", metadata: ["folder": "\(path)", "error": "\(error)"])
            } catch {}
            await report(trouble.map { "in \(path): \($0)" }, isLasting: .now - lastWorked >= Self.patience)
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }

    /// Shows a problem on the schedule. A report that is lost is soon repeated, and one that is not withdrawn lapses.
    private mutating func report(_ problem: String?, isLasting: Bool) async {
        let isDue = reported.map { .now - $0.at >= .seconds(ReportFolder.lifetimeSeconds / 3) } ?? false
        guard problem != reported?.problem || isDue else { return }
        reported = problem.map { ($0, .now) }
        let report = ReportFolder(subject.schedule, problem: problem, isLasting: isLasting)
        _ = await commands.submit(Command(report), options: RequestOptions())
    }

    private func blocking<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            queue.async { continuation.resume(with: Result { try body() }) }
        }
    }

    private mutating func inspect() async throws {
        let (path, trigger) = (path, subject.trigger)
        let folder = try await blocking { try DropFolder(path) }
        // One file that cannot be moved or read must not hold up the others.
        var failure: (any Error)?
        if !subject.isPaused {
            let (waiting, claimed) = try await blocking {
                (try folder.waiting(matching: trigger.pattern), try folder.claims())
            }
            let now = Int64((ContinuousClock.now - began) / .milliseconds(1))
            var room = Self.claimLimit + stuckCount - claimed.count
            failure = waiting.failure
            for name in settling.settled(waiting.found, for: trigger, now: now) where room > 0 {
                do {
                    try await blocking { try folder.claim(name) }
                    room -= 1
                } catch {
                    failure = failure ?? error
                }
            }
        }
        let claims = try await blocking { try folder.claims() }
        offers = offers.filter { [known = Set(claims)] in known.contains($0.key) }
        stuckCount = 0
        for claim in claims where !Task.isCancelled {
            do {
                guard try await follow(claim, in: folder) else { break }
            } catch {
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
        if offers[claim] == nil { offers[claim] = try await blocking { try folder.offer(of: claim, to: schedule) } }
        guard let offer = offers[claim] else { return true }
        guard case .answered(let answer) = await commands.submit(Command(offer), options: RequestOptions()) else {
            return false
        }
        guard let verdict = answer.as(FileVerdict.self) else { return true }
        switch verdict.place {
        case .wait: if verdict.reason != nil { stuckCount += 1 }
        case .done, .failed: try await blocking { try folder.settle(claim, failure: verdict.reason) }
        case .collection:
            // This node may not know the new definition yet.
            guard let store, let collection = subject.trigger.collection else { return false }
            guard let file = try await blocking({ try folder.openFile(of: claim) }) else { return true }
            defer { close(file) }
            let name = ObjectName(
                "\(schedule.name)/\(claim.id)/\(claim.fileName)",
                in: collection,
                tenantID: schedule.tenantID
            )
            let path = try await store(file, offer.size, name)
            offers[claim]?.path = path
            return try await follow(claim, in: folder)
        }
        return true
    }
}
