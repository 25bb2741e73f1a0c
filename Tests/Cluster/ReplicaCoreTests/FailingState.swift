import Basics
import ProcessEngine
import Records
import StateMachine
import StateStore

/// A state that runs out of space when it is told to.
final class FailingState: TransactionalState, ScheduleReader {
    struct NoSpace: StorageFailure {
        let isOutOfSpace = true
        let isDamage = false
        let isMisfit = false
    }

    struct Damage: StorageFailure {
        let isOutOfSpace = false
        let isDamage = true
        let isMisfit = false
    }

    let inner: SQLiteState
    /// Whether each change meets damage.
    var isDamaged = false
    /// Writes left before there is no space; nil for any number.
    var writesLeft: Int?
    /// Whether the next commits find no space.
    var failsCommits = false
    private var isSaveFailing = false
    /// Whether there is no room in memory for more changes; there is when a commit has succeeded.
    var isMemoryFull = false
    /// How many rows scans have returned.
    private(set) var scannedRows = 0

    init(_ inner: SQLiteState) { self.inner = inner }

    private func useSpace() throws {
        if isDamaged { throw Damage() }
        if isMemoryFull { throw StateStoreError(.full, "changes wait to be written") }
        guard let left = writesLeft else { return }
        guard left > 0 else { throw NoSpace() }
        writesLeft = left - 1
    }

    var position: StatePosition { inner.position }
    var membership: [UInt8] { inner.membership }
    var digest: StateDigest { inner.digest }
    var savedDigest: StateDigest { inner.savedDigest }
    var needsSaving: Bool { inner.needsSaving }
    var needsSavingSoon: Bool { inner.needsSavingSoon }
    func begin() throws { try inner.begin() }
    func setSavepoint() throws { try inner.setSavepoint() }
    func releaseSavepoint() throws { try inner.releaseSavepoint() }
    func rollBackToSavepoint() throws { try inner.rollBackToSavepoint() }
    func keep() { inner.keep() }
    func beginNext() throws { try inner.beginNext() }
    func rollback(to count: Int) throws { try inner.rollback(to: count) }

    func beginSaving(_ position: StatePosition) throws {
        isSaveFailing = failsCommits
        if !isSaveFailing { try inner.beginSaving(position) }
    }

    func endSaving() throws {
        if isSaveFailing { throw NoSpace() }
        try inner.endSaving()
        isMemoryFull = false
    }

    func setMembership(_ bytes: [UInt8]) throws {
        try useSpace()
        try inner.setMembership(bytes)
    }

    func row<Element: Record>(_ type: Element.Type, _ id: Element.ID) throws -> Element? { try inner.row(type, id) }
    func scan<Element: Record>(_ scan: Scan<Element>) throws -> [Element] {
        let rows = try inner.scan(scan)
        scannedRows += rows.count
        return rows
    }

    func insert<Element: Record>(_ row: Element) throws {
        try useSpace()
        try inner.insert(row)
    }

    func update<Element: Record>(_ type: Element.Type, _ id: Element.ID, _ change: (inout Element) -> Void) throws
        -> Bool
    {
        try useSpace()
        return try inner.update(type, id, change)
    }

    func remove<Element: Record>(_ type: Element.Type, _ id: Element.ID) throws {
        try useSpace()
        try inner.remove(type, id)
    }

    // MARK: Schedule

    func dueTimers(now: GroupTime, limit: Int) throws -> [Key] { try inner.dueTimers(now: now, limit: limit) }
    func dueJobs(now: GroupTime, limit: Int) throws -> [Key] { try inner.dueJobs(now: now, limit: limit) }
    func expiredMessages(now: GroupTime, limit: Int) throws -> [Key] {
        try inner.expiredMessages(now: now, limit: limit)
    }
    func nextDueTime() throws -> GroupTime? { try inner.nextDueTime() }

    func continuations(after key: Key, limit: Int) throws -> [ContinuationPlace] {
        try inner.continuations(after: key, limit: limit)
    }
}
