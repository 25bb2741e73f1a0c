package import CJobs
import Glibc
import JobKit
import Synchronization

/// The keepers of this process that wait for another program.
package enum IdleKeepers {
    /// The one that has waited longest comes first.
    private static let all = Mutex<[(keeper: cjobs_keeper, since: Int64)]>([])

    /// The most recently used one, so that unneeded ones time out.
    static func take() -> cjobs_keeper? {
        let limit = Attempt.now - Int64(CJOBS_IDLE_MILLISECONDS)
        let (old, found) = all.withLock { all in
            let old = all.prefix { $0.since < limit }.map(\.keeper)
            all.removeFirst(old.count)
            return (old, all.popLast()?.keeper)
        }
        for keeper in old { dismiss(keeper) }
        return found
    }

    static func add(_ keeper: cjobs_keeper) { all.withLock { $0.append((keeper, Attempt.now)) } }

    /// Ends one that has no program.
    package static func dismiss(_ keeper: cjobs_keeper) {
        if keeper.control >= 0 { close(keeper.control) }
        kill(keeper.identifier, SIGKILL)
        while waitpid(keeper.identifier, nil, 0) < 0, errno == EINTR {}
    }
}
