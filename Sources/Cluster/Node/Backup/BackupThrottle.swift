import Glibc
import Synchronization

/// Limits a backup's write rate and syncs periodically, so that it does not starve the node's disk.
package final class BackupThrottle: Sendable {
    /// More unsynced bytes than this would hold up the next sync of the log.
    private static let stepBytes = 4 << 20

    private let bytesPerSecond: Int
    private let data: DataFolder
    private let progress: @Sendable (_ bytes: Int) -> Void
    private let signal = StopSignal()
    private let step = Mutex((bytes: 0, start: ContinuousClock.now))

    init(bytesPerSecond: Int, beside data: DataFolder, progress: @escaping @Sendable (Int) -> Void = { _ in }) {
        self.bytesPerSecond = bytesPerSecond
        self.data = data
        self.progress = progress
    }

    /// Makes the copy fail at its next step.
    func cancel() { signal.stop() }

    /// Blocks.
    func rest(seconds: Double) throws {
        guard signal.rest(seconds: seconds) else { throw CancellationError() }
    }

    /// Called after each piece. Blocks.
    ///
    /// - Parameter folder: where it went, unless it is synced already.
    package func copied(_ count: Int, into folder: String? = nil) throws {
        let (bytes, start) = step.withLock { step in
            step.bytes += count
            return step
        }
        guard bytes >= Self.stepBytes else { return }
        progress(bytes)
        if let folder {
            // Drop the backup from the page cache. It would evict the node's data, and allocating fresh pages costs
            // more processor time than the rest of the copy.
            try FolderSync.settle(folder, keepsCached: false)
            try data.checkReserve(writingTo: folder)
        }
        try rest(seconds: Double(bytes) / Double(bytesPerSecond) - start.duration(to: .now) / .seconds(1))
        step.withLock { $0 = (0, .now) }
    }
}

extension DataFolder {
    /// Fails a backup on the data folder's file system well before the node would have to refuse commands.
    package func checkReserve(writingTo folder: String) throws {
        var (own, other) = (stat(), stat())
        guard stat(path, &own) == 0, stat(folder, &other) == 0, own.st_dev == other.st_dev, let space = space(),
            space.available < min(1 << 30, space.total / 4)
        else { return }
        throw NodeFailure(
            "The file system of '\(folder)' has only \(space.available >> 20) MiB left, which the data folder needs. "
                + "Free some space or use another disk"
        )
    }
}
