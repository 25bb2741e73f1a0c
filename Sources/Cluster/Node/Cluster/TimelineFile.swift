import Basics
import RaftCore
import System

/// The file `state/terms-<group>`, which keeps `RaftNode.timeline` across restarts.
///
/// It is not synced, which would slow every election. Losing it can only hide a fork, but a wrong number would stop a
/// sound node, so it has a checksum.
struct TimelineFile {
    private let path: String

    init(of group: GroupID, in folder: String) { path = "\(folder)/state/terms-\(group)" }

    /// Empty if the file is missing or damaged.
    func read() -> Timeline {
        let bytes = (try? DataFolder.readFile(path, limit: 64 * Timeline.limit)) ?? []
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n").dropLast()
        guard Self.encoded(lines) == bytes else { return Timeline() }
        return Timeline(
            lines.compactMap { line in
                let numbers = line.split(separator: " ").compactMap { UInt64($0) }
                return numbers.count == 2 ? EntryID(term: Term(numbers[0]), index: LogIndex(numbers[1])) : nil
            }
        )
    }

    func write(_ timeline: Timeline) {
        // The heading keeps 0.5.0 from reading it, which would take each entry for the first of its term.
        let lines: [Substring] = ["timeline"] + timeline.entries.map { "\($0.term.rawValue) \($0.index.rawValue)" }
        try? FileReplacement.replace(path, with: Self.encoded(lines), draft: "\(path).new", mode: 0o640, syncs: false)
    }

    private static func encoded(_ lines: some Sequence<Substring>) -> [UInt8] {
        let bytes = Array(lines.map { "\($0)\n" }.joined().utf8)
        return bytes + Array("\(Digest.hexadecimal(Digest.of(bytes)))\n".utf8)
    }
}
