import Basics
import Foundation
import JSON
import RaftCore
import RaftLog
package import StateMachine

/// Prints the log of a stopped node, as text or JSON. Does not change its folder.
package struct LogListing {
    /// Which entries are shown, and how.
    package struct Selection: Sendable {
        /// Nil for all groups.
        package var group: UInt32?
        /// The first entry; nil for the newest ones.
        package var first: UInt64?
        /// How many of each group at most; nil for all.
        package var count: Int?
        /// Whether text output shows each event in full. JSON output always does.
        package var showsEvents: Bool
        /// Each entry is a JSON document.
        package var isJSON: Bool

        package init(group: UInt32?, first: UInt64?, count: Int?, showsEvents: Bool, isJSON: Bool) {
            self.group = group
            self.first = first
            self.count = count
            self.showsEvents = showsEvents
            self.isJSON = isJSON
        }
    }

    private static let entriesPerRead = 1_000
    private static let bytesPerRead = 4 << 20

    private let log: StoppedLog
    private let catalogue: Catalogue
    private let selection: Selection
    private let line: (String) throws -> Void

    /// - Parameter line: receives each line.
    /// - Throws: a message for the operator, or the error of `line`.
    package static func show(
        dataFolder: String,
        _ selection: Selection,
        by catalogue: Catalogue,
        line: @escaping (String) throws -> Void
    ) throws {
        guard DataFolder.isFormatted(dataFolder) else {
            throw NodeFailure("'\(dataFolder)' is not the data folder of a node")
        }
        try DataFolder.check(dataFolder)
        let lock = try DataFolder.lockFolder(dataFolder)
        defer { close(lock) }
        let path = "\(dataFolder)/log"
        guard let identity = try DataFolder.readIdentity(dataFolder)?.identity, SegmentRaftLog.isThere(in: path) else {
            throw NodeFailure("There is no log in '\(path)', because the node has never run")
        }
        let owner = LogIdentity(node: NodeID(identity.nodeID), directory: identity.directoryID)
        let log = try StoppedLog(path: path, identity: owner)
        try LogListing(log: log, catalogue: catalogue, selection: selection, line: line).show()
    }

    private func show() throws {
        let groups = log.groups.filter { selection.group == nil || selection.group == $0.group.rawValue }
        guard !groups.isEmpty || selection.group == nil else {
            let found = log.groups.map { "\($0.group)" }.joined(separator: ", ")
            throw NodeFailure("This log has no group \(selection.group ?? 0). Use one of \(found)")
        }
        for status in groups { try show(status) }
    }

    private func show(_ status: RaftLog.GroupStatus) throws {
        if !selection.isJSON { try line(LogListing.heading(status)) }
        var left = selection.count ?? .max
        var next = max(status.firstIndex, first(of: status))
        while next <= status.lastIndex, left > 0 {
            let last = min(status.lastIndex, next + (min(left, LogListing.entriesPerRead) - 1))
            switch try read(status.group, from: next, through: last) {
            case .success(let entries):
                for entry in entries { try show(entry, status) }
                left -= entries.count
                next = next + max(1, entries.count)
            case .failure(let damage):
                try show(damage, at: next, status)
                left -= 1
                next = next.next
            }
        }
    }

    private func first(of status: RaftLog.GroupStatus) -> LogIndex {
        if let first = selection.first { return LogIndex(first) }
        guard let count = selection.count, status.lastIndex.rawValue >= UInt64(count) else { return status.firstIndex }
        return LogIndex(status.lastIndex.rawValue - UInt64(count) + 1)
    }

    /// Entries starting at `first`, or the error if that entry cannot be read.
    private func read(
        _ group: GroupID,
        from first: LogIndex,
        through last: LogIndex
    ) throws -> Result<[LogEntry], RaftLogError> {
        do {
            return .success(try log.entries(of: group, from: first, through: last, maxBytes: LogListing.bytesPerRead))
        } catch let error as RaftLogError where error.code == .corrupted {
            // Show the entries before the damage.
            guard let damaged = error.index, damaged > first, damaged <= last else { return .failure(error) }
            return try read(group, from: first, through: damaged.previous)
        }
    }

    // MARK: Lines

    private static func heading(_ status: RaftLog.GroupStatus) -> String {
        let entries =
            status.isEmpty
            ? "no entries after \(status.snapshot.index)" : "entries \(status.firstIndex) to \(status.lastIndex)"
        let vote = status.hardState.vote.map { ", vote for node \($0)" } ?? ""
        return "group \(status.group): \(entries), committed at least up to \(status.hardState.commit), "
            + "term \(status.hardState.term)\(vote)"
    }

    private func show(_ entry: LogEntry, _ status: RaftLog.GroupStatus) throws {
        let content = LoggedEntry(entry, by: catalogue)
        if selection.isJSON {
            var document = LogListing.document(of: entry.index, status)
            document.set("term", .int(Int64(entry.term.rawValue)))
            document.set("isCommitted", .bool(entry.index <= status.hardState.commit))
            content.add(to: &document)
            return try line(LogListing.text(document))
        }
        let time = content.time.map { "  \(LoggedFields.text(of: $0))" } ?? ""
        try line("  \(entry.index)  term \(entry.term)\(time)  \(content.summary)")
        guard selection.showsEvents else { return }
        for event in content.events { try line("      \(event.name) \(LogListing.text(event.fields))") }
    }

    private func show(_ damage: RaftLogError, at index: LogIndex, _ status: RaftLog.GroupStatus) throws {
        guard selection.isJSON else { return try line("  \(index)  cannot be read: \(damage.message)") }
        var document = LogListing.document(of: index, status)
        document.set("damage", .string(damage.message))
        try line(LogListing.text(document))
    }

    private static func document(of index: LogIndex, _ status: RaftLog.GroupStatus) -> JSONObject {
        var document = JSONObject()
        document.set("group", .int(Int64(status.group.rawValue)))
        document.set("index", .int(Int64(index.rawValue)))
        return document
    }

    private static func text(_ object: JSONObject) -> String {
        String(decoding: JSONValue.object(object).serialized(), as: UTF8.self)
    }
}
