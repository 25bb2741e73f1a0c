import BackupCore
import Basics

/// Makes a restored folder start held. It looks at the original's heartbeats before and after the restore, so that the
/// restore's own time counts towards the wait. Blocks.
struct RestoreHold {
    private let location: String
    private let clusterID: String
    private let isTrial: Bool
    private var watch = OriginalWatch(nil)
    private var began = ContinuousClock.now

    init(of backup: BackupFolder, in repository: BackupRepository, isTrial: Bool) throws {
        let root = repository.storage.root
        var location = repository.storage.isLocal ? try ClusterSettings.absolute(root) : root
        // As `serve` has it, so that the same location is watched once.
        while location.count > 1, location.hasSuffix("/") { location.removeLast() }
        self.location = location
        self.isTrial = isTrial
        clusterID = backup.manifest.clusterID
        watch = OriginalWatch(look())
        began = .now
    }

    /// - Returns: the cause of the hold, for the report.
    func save(in data: String) throws -> String {
        var watch = watch
        var record = HoldRecord(restoredFrom: clusterID, isTrial: isTrial, at: NodeClock.wall)
        let elapsed = (.now - began).milliseconds
        watch.observe(look(), after: elapsed)
        // Only the server lifts the hold, since the original may be back by then.
        if watch.verdict == .running, !OriginalCluster.isSetAside(clusterID, beside: data) { record.note(.running) }
        let file = HoldFile(record, sighting: .init(location: location, watch: watch, time: NodeClock.wall))
        try DataFolder.writeDurably(file.encoded(), to: HoldFile.name, in: data)
        return (record.cause ?? .restored).word
    }

    /// Nil if they cannot be read, which must not fail the restore.
    private func look() -> [String: OriginalWatch.Beat]? {
        guard !isTrial, let heartbeats = try? HeartbeatFolder(location) else { return nil }
        // The backup is here, so the disk is mounted.
        return heartbeats.isMissing ? [:] : try? heartbeats.beats(of: clusterID)
    }
}
