import Basics
import ReplicaCore
import Synchronization
import System

/// The file `clock`, by which the next start recognises a gap: the trusted date, the time waited since a gap, and the
/// date at which that was counted.
final class ClockFile: Sendable {
    private static let name = "clock"
    /// In milliseconds: how old the stored record may get, which is little beside a gap.
    private static let precision: Int64 = 600_000
    private static let retry = Duration.seconds(60)
    /// Up to the year 10,000, so that no sum overflows.
    private static let values: Range<Int64> = 0..<253_402_300_800_000

    private struct State {
        var stored: ClockKeeper.Record?
        var isWriting = false
        var nextAttempt = ContinuousClock.now
    }

    private let folder: String
    private let logger: Logger
    private let state = Mutex(State())

    init(folder: String, logger: Logger) {
        self.folder = folder
        self.logger = logger
    }

    /// Nil if the file is missing or unreadable.
    func read() -> ClockKeeper.Record? {
        guard let line = DataFolder.readText("\(folder)/\(Self.name)") else { return nil }
        let numbers = line.split(separator: " ").map { Int64($0) ?? -1 }
        guard numbers.count == 3, numbers.allSatisfy(Self.values.contains) else {
            logger.warning("the file 'clock' is damaged, so the groups' time tells when this node last ran")
            return nil
        }
        var record = ClockKeeper.Record(trusted: WallTime(numbers[0]))
        record.waited = numbers[1]
        record.counted = WallTime(numbers[2])
        state.withLock { $0.stored = record }
        return record
    }

    /// Writes the record if the stored one is out of date. Does not wait, since the disk may hang or be full.
    func keep(_ record: ClockKeeper.Record) {
        guard let trusted = record.trusted else { return }
        let isDue = state.withLock { state in
            guard !state.isWriting, .now >= state.nextAttempt, !Self.isNear(state.stored, record) else { return false }
            state.isWriting = true
            return true
        }
        guard isDue else { return }
        startThread("clock-file") { [self] in
            defer { state.withLock { $0.isWriting = false } }
            do {
                try DataFolder.writeDurably(
                    "\(trusted) \(record.waited) \(record.counted)\n",
                    to: Self.name,
                    in: folder
                )
                state.withLock { $0.stored = record }
            } catch {
                state.withLock { $0.nextAttempt = .now + Self.retry }
                logger.warning("cannot record the time", metadata: ["error": "\(error)"])
            }
        }
    }

    private static func isNear(_ stored: ClockKeeper.Record?, _ record: ClockKeeper.Record) -> Bool {
        guard let stored, let before = stored.trusted, let now = record.trusted else { return false }
        return now - before < precision && abs(record.counted - stored.counted) < precision
    }
}
