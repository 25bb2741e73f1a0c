import Glibc
import Synchronization

/// A folder outside the data folder that a node uses, and must be able to do without.
package struct SharedFolder: Sendable {
    /// The option that names it, like `--lake`.
    let option: String
    let path: String
    /// Whether the node makes it when it first needs it.
    let isMadeByNode: Bool

    /// Nil without a location, and for a bucket, whose requests have time limits.
    package init?(_ option: String, _ location: String?, isMadeByNode: Bool = false) {
        guard let location, !location.contains("://") else { return nil }
        (self.option, path, self.isMadeByNode) = (option, location, isMadeByNode)
    }

    /// Blocks.
    fileprivate func probe() -> String? {
        // Unlike `stat`, this always asks the share's server.
        var facts = statvfs()
        guard statvfs("\(path)/.", &facts) != 0 else {
            guard !isMadeByNode, facts.f_flag & UInt(ST_RDONLY) != 0 else { return nil }
            return "is read-only. Under systemd, restart the node if the folder has appeared since its start"
        }
        guard errno == ENOENT else { return "cannot be used: \(DataFolder.lastError())" }
        return isMadeByNode ? nil : "is missing"
    }
}

/// Probes each of a node's shared folders on a thread of its own. Asking it never touches them.
package final class ShareWatch: Sendable {
    private struct State {
        var openSince: ContinuousClock.Instant?
        var failure: String?
    }

    private static let intervalSeconds = 2.0
    private static let patience = Duration.seconds(5)

    private let folders: [SharedFolder]
    private let states: Mutex<[State]>

    package init(_ folders: [SharedFolder] = []) {
        self.folders = folders
        states = Mutex(folders.map { _ in State() })
    }

    /// Nothing waits for the threads to end.
    package func start(until signal: StopSignal) {
        for (place, folder) in folders.enumerated() {
            startThread("share-watch") { [self] in
                repeat {
                    states.withLock { $0[place].openSince = .now }
                    let failure = folder.probe()
                    states.withLock { $0[place] = State(failure: failure) }
                } while signal.rest(seconds: Self.intervalSeconds)
            }
        }
    }

    /// What is wrong with the folder of one option, or with any; nil if nothing is.
    package func trouble(of option: String? = nil) -> String? {
        let found = zip(folders, states.withLock { $0 }).compactMap { folder, state -> String? in
            guard folder.option == option ?? folder.option else { return nil }
            let hangs = state.openSince.map { .now - $0 > Self.patience } ?? false
            return (hangs ? "does not respond" : state.failure).map { "'\(folder.path)' (\(folder.option)) \($0)" }
        }
        return found.isEmpty ? nil : found.joined(separator: "; ")
    }
}
