package import Basics
package import RaftCore
import System

/// Read-only access to the log of a stopped node, for inspection before an operator decides what to do.
package struct StoppedLog {
    private let folder: SegmentFolder
    private let replay: SegmentReplay
    /// The file lock, which keeps a node from starting meanwhile.
    private let hold: any Sendable & AnyObject

    /// - Throws: what would keep a node from opening the log, or `.locked` if one has it open.
    package init(path: String, identity: LogIdentity) throws {
        do {
            let folder = SystemFolder(path)
            self.hold = try folder.hold(SegmentName.lock)
            self.folder = SegmentFolder(folder, identity, RaftLogOptions())
            guard let contents = try SegmentContents(reading: self.folder, cacheBytes: 0) else {
                throw self.folder.emptyError
            }
            self.replay = contents.replay
        } catch {
            throw RaftLogError(wrapping: error)
        }
    }

    /// The status of each group, in ascending order.
    package var groups: [GroupStatus] { self.replay.groups.values.map(\.status).sorted { $0.group < $1.group } }

    /// As `DurableLog.entries(of:from:through:maxBytes:)`, for a range that the group has.
    package func entries(
        of group: GroupID,
        from first: LogIndex,
        through last: LogIndex,
        maxBytes: Int
    ) throws -> [LogEntry] {
        do {
            let runs = self.replay.index.runs(of: group, from: first, through: last, maxBytes: maxBytes)
            let parts = try runs.map { run in
                (run: run, file: try self.folder.open(run.segment), name: self.folder.path(of: run.segment))
            }
            return try EntryReader(group: group, parts: parts, maxBytes: maxBytes).entries()
        } catch {
            throw RaftLogError(wrapping: error, group: group, index: first)
        }
    }
}
