import Basics
import RaftCore

/// Orders log writes, one at a time. Work that found no space blocks all later work, even if that needs no space,
/// because acknowledging a write implies that all earlier ones are durable.
struct LogQueue {
    private(set) var works: [StorageAppend] = []
    /// Whether the first is being written.
    private(set) var isWriting = false
    /// When to retry the work that found no space; nil while there is space.
    private(set) var retryTime: WallTime?
    /// A newer commit index that is not on disk. It needs no sync of its own, since it only shortens recovery: it goes
    /// along with the next entries.
    private(set) var hardState: HardState?

    var isEmpty: Bool { works.isEmpty }

    mutating func append(_ work: StorageAppend) { works.append(work) }

    /// The work that can proceed now.
    struct Advance {
        /// Work that needs no write.
        var done: [StorageAppend] = []
        /// To be written next.
        var next: LogWork?
        /// Whether all work that waited for space is now done.
        var hasSpaceAgain = false
    }

    /// Dequeues the work that needs no write, up to the first that does.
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

    /// Dequeues the work whose write has become durable.
    mutating func written() -> StorageAppend {
        precondition(isWriting, "nothing was being written")
        isWriting = false
        hardState = nil
        // Retry the remaining work at once.
        if retryTime != nil { retryTime = .min }
        return works.removeFirst()
    }

    mutating func noSpace(until time: WallTime) {
        precondition(isWriting, "nothing was being written")
        isWriting = false
        retryTime = time
    }
}
