package import Identifiers
package import RaftCore

/// The snapshot that a replica offers to members that lag: when one is made, which one is offered, and how much of the
/// log is kept for it.
///
/// To make one takes long, and so does fetching it; whoever has got it goes on with the log behind it. So one serves
/// all who ask, as long as the log still follows upon it, and the log is kept from the moment the making begins.
package struct SnapshotDeparture: Sendable {
    package enum Action: Hashable, Sendable {
        case offer(Snapshot)
        /// Make one of the present state, under this number, then say `made` or `failed`. There is none to offer until
        /// then.
        case make(UInt64)
        /// The files of the one with this number are not needed any more.
        case remove(UInt64)
    }

    /// Times in milliseconds.
    package struct Timing: Hashable, Sendable {
        /// How long the log is kept for a snapshot that nobody asks for any more: another follower may need it.
        package var idle: Int64
        /// How long one that is being made waits for the history.
        package var historyPatience: Int64

        package init(idle: Int64 = 120_000, historyPatience: Int64 = 60_000) {
            self.idle = idle
            self.historyPatience = historyPatience
        }
    }

    private struct Making {
        var number: UInt64
        /// The state was as far as this at least when the making began.
        var start: LogIndex
        /// Since when it has been waiting for the history.
        var waitStart: WallTime?
    }

    private struct Made {
        var number: UInt64
        var start: LogIndex
        var snapshot: Snapshot
        var lastUse: WallTime
    }

    private let timing: Timing
    private var making: Making?
    private var present: Made?
    private var lastNumber: UInt64 = 0

    package init(timing: Timing = Timing()) { self.timing = timing }

    /// When somebody has last asked for the snapshot that is here, or for a part of it.
    package var lastUse: WallTime? { present?.lastUse }

    /// Entries after this one are needed by whoever fetches the snapshot that is here, or will fetch the one that is
    /// being made.
    package func heldIndex(now: WallTime) -> LogIndex {
        let used = present.flatMap { now - $0.lastUse < timing.idle ? $0.snapshot.metadata.index : nil }
        return min(making?.start ?? .max, used ?? .max)
    }

    /// Somebody needs a snapshot.
    ///
    /// - Parameters:
    ///   - index: the last entry that it must hold at least.
    ///   - durable: how far the state is on disk, at least.
    ///   - isDamaged: whether the state is known to be wrong.
    /// - Returns: nil when there is none to offer now.
    package mutating func asked(
        atLeast index: LogIndex,
        durable: LogIndex,
        isDamaged: Bool,
        now: WallTime
    ) -> Action? {
        // A wrong state must not spread.
        guard !isDamaged else { return nil }
        if let snapshot = present?.snapshot, snapshot.metadata.index >= index {
            present?.lastUse = now
            return .offer(snapshot)
        }
        guard making == nil else { return nil }
        // Receivers keep what they have of a snapshot under its name, which must not come again after a restart.
        lastNumber = max(lastNumber + 1, UInt64(clamping: now.rawValue))
        making = Making(number: lastNumber, start: durable)
        return .make(lastNumber)
    }

    /// The state is copied, and the history is not as far yet.
    ///
    /// - Returns: whether to wait for it; else the making has to fail.
    package mutating func historyLags(number: UInt64, now: WallTime) -> Bool {
        guard var known = making, known.number == number else { return false }
        let start = known.waitStart ?? now
        known.waitStart = start
        making = known
        return now - start < timing.historyPatience
    }

    /// The files are here. They take the place of those before, unless their state was replaced meanwhile.
    package mutating func made(_ snapshot: Snapshot, number: UInt64, now: WallTime) -> Action? {
        guard let known = making, known.number == number else { return .remove(number) }
        let old = present
        making = nil
        present = Made(number: number, start: known.start, snapshot: snapshot, lastUse: now)
        return old.map { .remove($0.number) }
    }

    /// It could not be made. The next one who asks has it tried again.
    ///
    /// - Returns: whether that says something of the present state: the one before may have gone while it was copied.
    @discardableResult
    package mutating func failed(number: UInt64) -> Bool {
        guard making?.number == number else { return false }
        making = nil
        return true
    }

    /// Somebody asks for a part of a snapshot.
    ///
    /// - Returns: whether it is still here.
    package mutating func read(number: UInt64, now: WallTime) -> Bool {
        guard present?.number == number else { return false }
        present?.lastUse = now
        return true
    }

    /// The replica works on another state, and the files that were made of the one before have gone with it. That one
    /// may have been wrong: what is still being made of it is not offered either.
    package mutating func replaced() {
        making = nil
        present = nil
    }

    /// Checks what must hold between any two inputs. Called by the simulator.
    ///
    /// - Returns: one sentence per violation; none when all is well.
    package func checkInvariants() -> [String] {
        var violations: [String] = []
        func expect(_ condition: Bool, _ sentence: @autoclosure () -> String) {
            if !condition { violations.append("a snapshot to offer: \(sentence())") }
        }
        if let present {
            let index = present.snapshot.metadata.index
            expect(index >= present.start, "it ends at \(index), and the log was held only behind \(present.start)")
            expect(present.number < making?.number ?? .max, "number \(present.number) comes again")
        }
        expect(making?.number ?? lastNumber == lastNumber, "one is being made that is not the last")
        return violations
    }
}
