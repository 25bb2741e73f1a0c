import BackupCore
import Basics
import JSON
import System

/// Holds a node whose heartbeat another server writes, because one of the two is a clone. All calls block.
struct NamesakeWatch {
    /// The file of the data folder with the last beat. It is not synced: without it, a start only waits some seconds.
    private static let fileName = "heartbeat"

    private let author: HeartbeatFolder.Author
    private let heartbeats: HeartbeatFolder
    private let base: NodeBase
    private var order: BeatOrder
    private var watch = OriginalWatch([:])
    private var lastMark: String?
    /// For how many beats in a row both servers have had a leader.
    private var ledBeats = 0

    init(_ author: HeartbeatFolder.Author, in heartbeats: HeartbeatFolder, _ base: NodeBase) {
        (self.author, self.heartbeats, self.base) = (author, heartbeats, base)
        let saved = try? DataFolder.readFile("\(base.folder.path)/\(Self.fileName)", limit: 64)
        order = BeatOrder(after: saved.map { BeatOrder.Beat(String(decoding: $0, as: UTF8.self)) })
    }

    var isWriting: Bool { order.hasBegun }

    mutating func nextBeat() -> BeatOrder.Beat {
        let beat = order.next(now: NodeClock.wall.rawValue)
        let path = "\(base.folder.path)/\(Self.fileName)"
        try? FileReplacement.replace(path, with: Array(beat.text.utf8), draft: path + ".new", mode: 0o640, syncs: false)
        return beat
    }

    mutating func look(after pause: Duration, keys: [BackupKey]) throws {
        guard let content = try heartbeats.read(author), case let beat = OriginalWatch.Beat(content),
            isOfOriginal(beat.mark, keys: keys)
        else {
            (watch, ledBeats) = (OriginalWatch([:]), 0)
            return base.hold.note(namesake: .gone)
        }
        let wasRunning = watch.verdict == .running
        watch.observe([author.path: beat], after: pause.milliseconds)
        base.hold.note(namesake: watch.verdict)
        guard exchange(&lastMark, with: beat.mark) != beat.mark, watch.verdict == .running else { return }
        if !wasRunning { base.logger.error("another server has this node's identity, so this one is held as a clone") }
        // Peers accept one process for each id. So if both have a leader, this node's peers are clones too.
        ledBeats = content["hasLeader"]?.boolValue == true && base.knowsLeader ? ledBeats + 1 : 0
        if base.link == nil || ledBeats > 1 { base.hold.change { $0.noteClone() } }
    }

    private mutating func isOfOriginal(_ mark: String, keys: [BackupKey]) -> Bool {
        let beat = BeatOrder.Beat(mark)
        // Whoever can only write to the location must not stop a node that is working.
        let isTrusted = !order.hasBegun || keys.isEmpty || keys.contains { author.mark(beat, by: $0) == mark }
        return isTrusted && order.givesWay(to: beat)
    }
}
