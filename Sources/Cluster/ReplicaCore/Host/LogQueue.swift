import Identifiers
import RaftCore

/// Work for the log, in order, one piece at a time. What found no space waits, and what comes after it waits behind it,
/// even if that needs no space: acknowledging a later piece says that everything before it is durable as well.
struct LogQueue {
    private(set) var works: [StorageAppend] = []
    /// Whether the first is being written.
    private(set) var isWriting = false
    /// When what found no space is tried again; nil while there is space.
    private(set) var retryTime: WallTime?
    /// A newer commit index that is not on disk. It needs no sync of its own, since it only shortens recovery: it goes
    /// along with the next entries.
    private(set) var hardState: HardState?

    var isEmpty: Bool { works.isEmpty }

    mutating func append(_ work: StorageAppend) { works.append(work) }

    /// What can go on now.
    struct Advance {
        /// As good as durable without the disk.
        var done: [StorageAppend] = []
        /// To be written next.
        var next: LogWork?
        /// Whether everything is done that had to wait for space.
        var hasSpaceAgain = false
    }

    /// Takes what can be done without the disk, up to the first that cannot.
    mutating func advance(now: WallTime) -> Advance {
        var advance = Advance()
        guard !isWriting, retryTime.map({ $0 <= now }) ?? true else { return advance }
        while let work = works.first {
            guard !work.mustSync, work.snapshot == nil, work.entries.isEmpty else {
                isWriting = true
                advance.next = LogWork(append: work, hardState: work.hardState ?? hardState)
                return advance
            }
            hardState = work.hardState ?? hardState
            advance.done.append(works.removeFirst())
        }
        advance.hasSpaceAgain = retryTime != nil
        retryTime = nil
        return advance
    }

    /// What was being written is durable.
    mutating func written() -> StorageAppend {
        precondition(isWriting, "nothing was being written")
        isWriting = false
        hardState = nil
        // What waits behind it is tried at once.
        if retryTime != nil { retryTime = .min }
        return works.removeFirst()
    }

    mutating func noSpace(until time: WallTime) {
        precondition(isWriting, "nothing was being written")
        isWriting = false
        retryTime = time
    }
}
