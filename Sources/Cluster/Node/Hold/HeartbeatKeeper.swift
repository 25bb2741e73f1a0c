import BackupCore
import Basics
import ProcessKit
import StateMachine
import Synchronization
import System

/// Keeps this node's heartbeat in its backup location, and looks there for its original, and for a site or a copy that
/// has replaced it. It has a thread of its own, so that no backup delays a beat.
final class HeartbeatKeeper: Sendable {
    private let heartbeats: HeartbeatFolder
    private let author: HeartbeatFolder.Author
    private let interval: Duration
    private let keyFile: BackupKeyFile
    private let marker: BackupMarker
    private let base: NodeBase
    private let stopping = StopSignal()
    private let ended = StopSignal()

    private var keys: [BackupKey] { keyFile.keys }

    init(_ settings: BackupSettings, _ base: NodeBase) throws {
        let identity = base.folder.identity
        heartbeats = try HeartbeatFolder(settings.directory)
        author = .init(clusterID: identity.clusterID, epoch: base.link?.epoch ?? 0, nodeID: identity.nodeID)
        // Requests to a bucket cost money.
        let longest = Duration.seconds(heartbeats.isBucket ? 5 : 2)
        interval = min(longest, settings.logInterval ?? longest)
        keyFile = settings.keyFile
        marker = BackupMarker(settings, base.folder)
        self.base = base
    }

    func start() { startThread("heartbeat") { [self] in run() } }

    /// Withdraws the heartbeat, so call it when the node has stopped acting. If the location hangs, the heartbeat
    /// stays, and stands still.
    func stop() async {
        stopping.stop()
        _ = try? await offload { [ended] in ended.rest(seconds: 3) }
    }

    private func run() {
        defer { ended.stop() }
        var (mayExist, isFailing) = (false, false)
        var isMarkRefused = false
        var namesake = NamesakeWatch(author, in: heartbeats, base)
        repeat {
            let isMounted = !isEmptyMountPoint
            let looked = Result { try namesake.look(after: interval, keys: keys) }
            base.hold.noteLook(isMounted: isMounted)
            do {
                try lookForRetirement()
                isMarkRefused = false
            } catch {
                if !isMarkRefused { base.logger.warning("ignoring a retirement", metadata: ["error": "\(error)"]) }
                isMarkRefused = true
            }
            lookForTakeover()
            do {
                try looked.get()
                // A heartbeat would make it look mounted, and a restored copy would take its original for stopped.
                guard isMounted else { throw NodeFailure("'\(marker.location)' has no backups. Mount its storage") }
                // The file is then the other server's.
                if !namesake.isWriting { mayExist = false }
                if !base.hold.isHeld {
                    mayExist = true
                    try heartbeats.write(
                        namesake.nextBeat(),
                        of: author,
                        interval: interval,
                        record: base.hold.file.record,
                        hasLeader: base.knowsLeader,
                        key: keys.first
                    )
                } else if mayExist {
                    try heartbeats.withdraw(author)
                    mayExist = false
                }
                isFailing = false
            } catch {
                if !isFailing { base.logger.warning("cannot keep the heartbeat", metadata: ["error": "\(error)"]) }
                isFailing = true
            }
        } while stopping.rest(seconds: Double(interval.milliseconds) / 1_000)
        if mayExist { try? heartbeats.withdraw(author) }
    }

    private var isEmptyMountPoint: Bool {
        heartbeats.isMissing && marker.isSet(in: base.folder.path)
            && !Files.names(in: marker.location).contains(where: BackupFolder.isName)
    }

    private func lookForRetirement() throws {
        guard let mark = try RetirementMark.read(of: author.clusterID, in: heartbeats.store, base.configuration) else {
            return
        }
        base.hold.change { $0.noteRetirement(at: mark.time) }
    }

    /// A location that cannot be read is reported by the backups.
    private func lookForTakeover() {
        defer { base.hold.endLook() }
        guard base.link != nil, let epoch = try? heartbeats.takeover(from: author, keys: keys) else { return }
        base.hold.noteTakeover(epoch: epoch, source: "the backup location")
    }
}

extension NodeBase {
    var knowsLeader: Bool { groups.hosted.contains { $0.view.withLock { $0.leader != nil } } }

    /// A site that has taken over leaves backups also if it has no heartbeat now.
    func lookForTakeover(in backups: [BackupFolder]) {
        guard let own = link?.epoch, let keys = configuration.backups?.keys else { return }
        let epochs = backups.filter {
            $0.manifest.clusterID == folder.identity.clusterID && (keys.isEmpty || $0.files.key != nil)
        }.map(\.manifest.epoch)
        if let epoch = epochs.max(), epoch > own { hold.noteTakeover(epoch: epoch, source: "the backups") }
    }
}
