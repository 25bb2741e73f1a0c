import Basics
import Foundation
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import StateMachine

/// One group of a folder of format 1: its part of `log/raft.db`, its saved state and its history.
struct LegacyGroup {
    /// The tables that count in the digest, in the order of their numbers.
    private static let digestedTables = """
        process_definition resource start_subscription process_instance element_instance taken_flow variable job \
        user_task timer message_subscription message incident continuation answered_request outbox group_link \
        quarantine membership answered_submission
        """.split(separator: " ").map(String.init)
    private static let indexBits: Int64 = 51

    let log: LegacyDatabase
    let status: RaftLog.GroupStatus
    let state: LegacyDatabase
    /// The files of the history, oldest first, with the first millisecond after each.
    private(set) var partitions: [(path: String, end: GroupTime)] = []
    /// The position of the saved state.
    private(set) var saved = StatePosition()
    private(set) var membership: [UInt8] = []
    /// The last entry that is certain to be committed.
    private(set) var committed: LogIndex

    var id: GroupID { status.group }

    static func all(in folder: String, node: NodeID) throws -> [LegacyGroup] {
        let path = "\(folder)/log/raft.db"
        // SQLite would silently drop everything after a damaged frame.
        if let file = try StoredFile(writeAheadFile: path + "-wal", vfs: nil),
            try WriteAheadInspection.inspect(file) != .sound
        {
            throw ImportFailure.damaged(path + "-wal", "a frame does not match its checksum")
        }
        let log = try LegacyDatabase(path)
        var groups: [LegacyGroup] = []
        try log.forEach("SELECT id, record FROM raft_group ORDER BY id") { row in
            guard let status = try? GroupRecord.decode(row.blob(1), of: GroupID(UInt32(clamping: row.int64(0)))) else {
                throw ImportFailure.damaged(path, "the record of group \(row.int64(0)) does not match its checksum")
            }
            groups.append(try LegacyGroup(status, log: log, folder: folder, node: node))
        }
        guard groups.map(\.id) == [0, 1] else { throw ImportFailure.damaged(path, "a group is missing") }
        return groups
    }

    private init(_ status: RaftLog.GroupStatus, log: LegacyDatabase, folder: String, node: NodeID) throws {
        self.log = log
        self.status = status
        let generation = "\(status.group)/\(status.stateGeneration)"
        state = try LegacyDatabase("\(folder)/state/\(generation)/state.db")
        committed = max(status.hardState.commit, status.snapshot.index)
        try readPosition()
        try findPartitions(in: "\(folder)/history/\(generation)")
        let last = try lastIndex()
        guard saved.appliedIndex >= status.snapshot.index else {
            throw ImportFailure.damaged(state.path, "it is older than the first entry of the log")
        }
        guard committed <= last else { throw ImportFailure.damaged(log.path, "it ends before entry \(committed)") }
        // A sole voter commits its whole log at its next start.
        let members = try Membership(decoding: membership).configuration
        if members.voters == [node], members.votersOutgoing.isEmpty { committed = last }
    }

    private mutating func readPosition() throws {
        var position: StatePosition?
        try state.forEach("SELECT appliedIndex, appliedTerm, time, keyCounter FROM engine_position") { row in
            position = StatePosition(
                appliedIndex: LogIndex(UInt64(clamping: row.int64(0))),
                appliedTerm: Term(UInt64(clamping: row.int64(1))),
                time: GroupTime(row.int64(2)),
                keyCounter: row.int64(3)
            )
        }
        guard let position else { throw ImportFailure.damaged(state.path, "its position is missing") }
        var members: [UInt8] = []
        try state.forEach("SELECT content FROM membership") { members = $0.blob(0) }
        (saved, membership, committed) = (position, members, max(committed, position.appliedIndex))
    }

    private mutating func findPartitions(in folder: String) throws {
        guard id != 0 else { return }
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: folder) else {
            throw ImportFailure.damaged(folder, "the folder is missing")
        }
        for start in names.compactMap({ $0.hasSuffix(".db") ? Int64($0.dropLast(3)) : nil }).sorted() {
            let partition = try LegacyDatabase("\(folder)/\(start).db")
            // A crash while a partition was being created leaves it without tables.
            guard try partition.reading({ try $0.int64("SELECT count(*) FROM sqlite_schema") }) != 0 else { continue }
            var meta: [String: Int64] = [:]
            try partition.forEach("SELECT name, value FROM meta") { meta[$0.text(0)] = $0.int64(1) }
            guard let end = meta["end"], let events = meta["appliedIndex"], let instances = meta["stateIndex"] else {
                throw ImportFailure.damaged(partition.path, "its properties are missing")
            }
            partitions.append((partition.path, GroupTime(end)))
            // After a crash the history may be ahead of the saved state.
            committed = max(committed, LogIndex(UInt64(clamping: max(events, instances))))
        }
    }

    /// Verifies the saved state against its own digest, which notices any changed value.
    func checkState() throws {
        try state.checkIntegrity()
        let numbers = Self.digestedTables.enumerated().map { (name: $1, number: UInt64($0 + 1)) }
        var sum = ContentHash()
        for (name, layout) in try state.reading({ try RowLayout.read($0, numbers: numbers) }) {
            try state.forEach("SELECT * FROM \(name)") { sum = sum + $0.rowHash(layout) }
        }
        try state.forEach("SELECT digestRowsFirst, digestRowsSecond FROM engine_position") { row in
            guard sum.first == UInt64(bitPattern: row.int64(0)), sum.second == UInt64(bitPattern: row.int64(1)) else {
                throw ImportFailure.damaged(state.path, "its rows do not match their checksum")
            }
        }
    }

    // MARK: The log

    /// The entries after `committed`, which move to the new log as they are.
    ///
    /// - Throws: `ImportFailure` unless all of them are empty. Only the cluster can decide whether such an entry
    ///   counts, and other nodes would have to replay it in a format that they no longer read.
    func undecidedEntries() throws -> [LogEntry] {
        var undecided: [LogEntry] = []
        try forEachEntry(after: saved.appliedIndex, through: try lastIndex()) { entry in
            guard entry.kind == .normal, entry.index <= committed || entry.payload.isEmpty else {
                throw unreadableTail(entry.index, "was still in progress when the node stopped")
            }
            if entry.index > committed { undecided.append(entry) }
        }
        return undecided
    }

    func unreadableTail(_ index: LogIndex, _ cause: String) -> ImportFailure {
        ImportFailure(
            "Entry \(index) in the log of group \(id) \(cause). Start the old version once (in a cluster, on all "
                + "nodes and without clients), shut it down gracefully, and try again."
        )
    }

    /// Reads a range of entries, and verifies their checksums.
    func forEachEntry(after first: LogIndex, through last: LogIndex, _ body: (LogEntry) throws -> Void) throws {
        var index = first
        let range = "id > \(rowID(first)) AND id <= \(rowID(last))"
        try log.forEach("SELECT term, kind, checksum, payload FROM entry WHERE \(range) ORDER BY id") { row in
            index = index.next
            let (term, kind) = (UInt64(bitPattern: row.int64(0)), UInt8(truncatingIfNeeded: row.int64(1)))
            let payload = row.blob(3)
            var checksum = CRC32C()
            for word in [UInt64(id.rawValue) << 8 | UInt64(kind), status.incarnation.rawValue, index.rawValue, term] {
                checksum.add(word)
            }
            checksum.add(payload)
            guard Int64(checksum.value) == row.int64(2), let kind = EntryKind(rawValue: kind) else {
                throw ImportFailure.damaged(log.path, "entry \(index) of group \(id) does not match its checksum")
            }
            try body(LogEntry(term: Term(term), index: index, kind: kind, payload: payload))
        }
        guard index >= last else {
            throw ImportFailure.damaged(log.path, "entry \(index.next) of group \(id) is missing")
        }
    }

    private func lastIndex() throws -> LogIndex {
        let newest = try log.reading {
            try $0.int64("SELECT max(id) FROM entry WHERE id >> \(Self.indexBits) = \(id)")
        }
        return max(status.snapshot.index, LogIndex(UInt64(clamping: (newest ?? 0) - rowID(.zero))))
    }

    private func rowID(_ index: LogIndex) -> Int64 {
        Int64(id.rawValue) << Self.indexBits | Int64(clamping: index.rawValue)
    }
}
