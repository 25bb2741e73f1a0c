package import Basics
package import RaftCore

/// Manages the snapshot that a replica offers to lagging members: when to make one, which one to offer, and how much
/// log to retain for it.
///
/// Making and fetching a snapshot are slow, and the receiver continues with the log after it. So one snapshot serves
/// all followers while the log still continues from it, and the log is retained from the moment its making starts.
package struct SnapshotDeparture: Sendable {
    package enum Action: Hashable, Sendable {
        case offer(Snapshot)
        /// Make a snapshot with this number, then reply `made` or `failed`. None is offered until then.
        case make(UInt64)
        /// Delete the files of the snapshot with this number.
        case remove(UInt64)
    }

    /// Times in milliseconds.
    package struct Timing: Hashable, Sendable {
        /// How long the log is retained for a snapshot that is no longer requested, in case another follower needs it.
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
        /// A lower bound of the state's index when the making started.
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

    /// When the current snapshot, or a part of it, was last requested.
    package var lastUse: WallTime? { present?.lastUse }

    /// The receivers of the current snapshot, or of the one being made, need the entries after this index.
    package func heldIndex(now: WallTime) -> LogIndex {
        let used = present.flatMap { now - $0.lastUse < timing.idle ? $0.snapshot.metadata.index : nil }
        return min(making?.start ?? .max, used ?? .max)
    }

    /// Handles a request for a snapshot.
    ///
    /// - Parameters:
    ///   - index: the lowest acceptable snapshot index.
    ///   - durable: a lower bound of the state's durable index.
    ///   - isDamaged: whether the state is known to be wrong.
    /// - Returns: nil if there is none to offer now.
    package mutating func asked(atLeast index: LogIndex, durable: LogIndex, isDamaged: Bool, now: WallTime) -> Action? {
        // A wrong state must not spread.
        guard !isDamaged else { return nil }
        if let snapshot = present?.snapshot, snapshot.metadata.index >= index {
            present?.lastUse = now
            return .offer(snapshot)
        }
        guard making == nil else { return nil }
        // Receivers keep partial downloads by snapshot name, so numbers must not repeat after a restart.
        lastNumber = max(lastNumber + 1, UInt64(clamping: now.rawValue))
        making = Making(number: lastNumber, start: durable)
        return .make(lastNumber)
    }

    /// Called while the history has not reached the state's position.
    ///
    /// - Returns: whether to keep waiting. Otherwise the making must fail.
    package mutating func historyLags(number: UInt64, now: WallTime) -> Bool {
        guard var known = making, known.number == number else { return false }
        let start = known.waitStart ?? now
        known.waitStart = start
        making = known
        return now - start < timing.historyPatience
    }

    /// Records a finished snapshot. It replaces the previous one, unless its state was replaced meanwhile.
    package mutating func made(_ snapshot: Snapshot, number: UInt64, now: WallTime) -> Action? {
        guard let known = making, known.number == number else { return .remove(number) }
        let old = present
        making = nil
        present = Made(number: number, start: known.start, snapshot: snapshot, lastUse: now)
        return old.map { .remove($0.number) }
    }

    /// Records a failure. The next request tries again.
    ///
    /// - Returns: whether the failure concerns the current state. An earlier one may have been deleted during the copy.
    @discardableResult
    package mutating func failed(number: UInt64) -> Bool {
        guard making?.number == number else { return false }
        making = nil
        return true
    }

    /// Records a request for a part of a snapshot.
    ///
    /// - Returns: whether the snapshot still exists.
    package mutating func read(number: UInt64, now: WallTime) -> Bool {
        guard present?.number == number else { return false }
        present?.lastUse = now
        return true
    }

    /// Called when the replica's state was replaced, which deletes its snapshots. The old state may have been wrong, so
    /// a snapshot still being made of it is not offered either.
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
