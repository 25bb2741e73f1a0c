import BackupCore
import Basics
import Foundation
import InstanceRecords
import JSON
import RaftCore
import Records
import ReplicaCore
import StateMachine
import StateStore

/// Installs a backup's snapshots in a new data folder and replays its log to a consistent cut. Blocks.
struct RollForward {
    enum Purpose {
        /// Trusts files with the right hash: their rows were verified when the backup was taken
        /// (`docs/internals/backups.md`).
        case restore
        /// Verifies the rows against the digest again.
        case verify
        /// Like `verify`, for a temporary copy of the survivors of a lost majority. It is moved, and may have gaps, or
        /// entries of another history.
        case salvage
    }

    let backup: BackupFolder
    private let installation: Installation
    private let progress: Restore.Progress
    /// In ascending order.
    private(set) var groups: [RestoredGroup] = []
    /// Empty for every backup of a cluster that had its quorums.
    private(set) var gaps: [ConsistentCut.Gap] = []
    /// Objects whose content is missing or damaged. They do not fail the restore.
    private(set) var lostObjects: [MissingItem] = []
    /// Everything acknowledged before this time is restored.
    private(set) var time: WallTime
    /// The feature level at which the rest of the archived log was written, if this version cannot replay that.
    private var unsupportedLevel: FeatureLevel?
    private var chunkCount: Int64 = 0

    /// - Parameters:
    ///   - until: nil for all of the archived log.
    ///   - content: nil takes the features' files from the backup.
    init(
        _ backup: BackupFolder,
        until: WallTime?,
        for purpose: Purpose,
        into data: String,
        with installation: Installation,
        content: RestoreSource? = nil,
        progress: @escaping Restore.Progress
    ) throws {
        self.backup = backup
        self.installation = installation
        self.progress = progress
        time = backup.manifest.time
        for snapshot in try backup.manifest.snapshots.map({ try SnapshotManifest(encoded: $0) }) {
            guard (Schema.firstLevel...installation.schema.level).contains(snapshot.schemaLevel) else {
                throw NodeFailure(
                    "This version cannot read a backup of schema level \(snapshot.schemaLevel); restore it with "
                        + "Thalweg \(backup.manifest.version), which took it"
                )
            }
            progress("copying and checking group \(snapshot.group), \(snapshot.totalBytes >> 20) MiB")
            groups.append(try RestoredGroup(snapshot, from: backup.files, for: purpose, into: data, with: installation))
        }
        var bounds = try survey(until: until, data: data)
        var cut = ConsistentCut()
        for group in groups { try group.noteLinks(in: &cut) }
        try visitLog("finding a consistent cut") { group, run in
            for entry in run.entries {
                if purpose == .salvage { try group.followChain(to: entry) }
                try group.noteTransfers(of: entry, in: &cut)
            }
        }
        for group in groups {
            guard let foreign = group.foreignIndex else { continue }
            bounds[group.group] = try Self.bounds(of: group, endingAt: foreign.previous)
        }
        let (ends, gaps) = cut.latest(within: bounds)
        try visitLog("replaying") { try $0.apply($1, through: ends[$0.group] ?? .zero) }
        try dropGroupsAddedLater(in: data)
        try checkCompleteness()
        self.gaps = gaps
        for gap in gaps { try close(gap, isAllowed: purpose == .salvage) }
        if !gaps.isEmpty { try repairSlots() }
        let states = Dictionary(groups.map { ($0.group, $0.state) }) { first, _ in first }
        lostObjects = try installation.backupContents.flatMap {
            try $0.restore(for: states, from: content ?? .backup(backup.files), into: data, progress: progress)
        }
        if purpose == .verify, let first = lostObjects.first(where: { !$0.isExpected })?.name {
            throw NodeFailure(
                "The content of some objects in '\(backup.path)' is missing or damaged (\(lostObjects.count), the "
                    + "first is \(first)). Take a new backup"
            )
        }
    }

    /// Reads the log as far as it is needed, and returns the entries at which each group may end.
    private mutating func survey(until: WallTime?, data: String) throws -> [GroupID: ClosedRange<LogIndex>] {
        var ends = groups.map(\.position.appliedIndex)
        let limit = until ?? .max
        let last = try backup.lastChunkNumber(upTo: installation.catalogue.featureLevel)
        let chunks = backup.chunks(through: last)
        for number in 1...last {
            let isExtension = number > backup.manifest.chunkCount
            if isExtension, time >= limit { break }
            progress("checking the log, part \(number)")
            let chunk: LogChunk
            do {
                chunk = try chunks.next()
            } catch let error as BackupDamage where isExtension {
                throw NodeFailure("\(error); what comes before it can be restored with --until \(time.text)")
            }
            for run in chunk.runs.dropFirst(groups.count) where isExtension && run.after == Founding.index {
                let retention = groups.map(\.retention).max() ?? .zero
                let group = try RestoredGroup(
                    added: run.group,
                    at: time,
                    retention: retention,
                    into: data,
                    with: installation
                )
                groups.append(group)
                ends.append(Founding.index)
            }
            guard chunk.runs.map(\.group) == groups.map(\.group) else {
                throw NodeFailure("Part \(number) of the backup's log has other groups than the backup")
            }
            for (place, run) in chunk.runs.enumerated() {
                if let sample = run.sample { groups[place].samples[sample.index] = sample.digest }
                groups[place].voided.formUnion(run.entries.compactMap(EntryReplay.voided))
                for entry in run.entries where entry.index == ends[place].next {
                    if isExtension, try WallTime(reaching: HistoryEntry(entry).time) > limit { break }
                    ends[place] = entry.index
                }
            }
            (chunkCount, time) = (number, max(time, chunk.time))
        }
        let levels = try backup.laterLevels()
        if time < limit { unsupportedLevel = levels.filter { $0 > installation.catalogue.featureLevel }.min() }
        if until != nil, let unsupportedLevel {
            throw NodeFailure(
                "After \(time.text) the cluster rose to feature level \(unsupportedLevel), which this version does not "
                    + "support. Leave out --until, or restore with the newer version"
            )
        }
        if let until, time < until {
            throw NodeFailure(
                "The archived log ends at \(time.text), before \(until.text): either nothing happened after that or it "
                    + "was not archived. Give that time, or leave out --until"
            )
        }
        time = min(time, limit)
        var bounds: [GroupID: ClosedRange<LogIndex>] = [:]
        for (group, end) in zip(groups, ends) { bounds[group.group] = try Self.bounds(of: group, endingAt: end) }
        return bounds
    }

    private static func bounds(of group: RestoredGroup, endingAt end: LogIndex) throws -> ClosedRange<LogIndex> {
        guard group.earliestEnd <= end else {
            throw NodeFailure(
                "The log of group \(group.group) ends at \(end), but entry \(group.earliestEnd) is needed"
            )
        }
        return group.earliestEnd...end
    }

    private func visitLog(_ purpose: String, _ body: (RestoredGroup, LogRun) throws -> Void) throws {
        let chunks = backup.chunks(through: chunkCount)
        for number in stride(from: 1, through: chunkCount, by: 1) {
            progress("\(purpose), part \(number) of \(chunkCount)")
            for (group, run) in zip(groups, try chunks.next().runs) { try body(group, run) }
        }
    }

    /// Removes the groups that did not exist yet at the cut.
    private mutating func dropGroupsAddedLater(in data: String) throws {
        let placed = try groups.first?.state.rows(GroupPlacementRecord.self).scan(limit: .max).map(\.group) ?? []
        let later = groups.filter { $0.isAdded && !placed.contains($0.group) }.map(\.group)
        groups.removeAll { later.contains($0.group) }
        for group in later {
            for kind in ["state", "history"] { try FileManager.default.removeItem(atPath: "\(data)/\(kind)/\(group)") }
        }
    }

    /// Refuses a backup that lacks a group, or that this version could restore but not run.
    private func checkCompleteness() throws {
        let needed = [GroupID.cluster] + (try groups.first?.state.instanceGroups() ?? [])
        if let missing = needed.first(where: { !groups.map(\.group).contains($0) }) {
            throw NodeFailure("Group \(missing) is missing from '\(backup.path)'")
        }
        for group in groups {
            _ = try installation.machine(of: group.group, for: nil).featureLevel(of: group.state)
        }
    }

    private func close(_ gap: ConsistentCut.Gap, isAllowed: Bool) throws {
        let (source, target) = (gap.link.source, gap.link.target)
        // A lost message harms one instance. Groups that disagree about definitions would harm all later ones.
        guard isAllowed, source != .cluster, target != .cluster else {
            throw NodeFailure(
                "Groups \(source) and \(target) disagree on what they have exchanged, in transfers \(gap.sequences); "
                    + (isAllowed ? "start more survivors, or restore a backup" : "use another backup and report this")
            )
        }
        try groups.first { $0.group == (gap.missing == .sent ? source : target) }?.skip(gap)
    }

    private func repairSlots() throws {
        var states: [GroupID: any GroupState] = [:]
        for group in groups {
            try group.state.begin()
            states[group.group] = group.state
        }
        try installation.coordinator.repairSlots(in: states)
        for group in groups { group.state.keep() }
    }

    /// Lets the features record the restore in the state of group 0, which no other node has yet.
    ///
    /// - Parameters:
    ///   - knownUntil: how far the archived log shows that the old cluster ran.
    ///   - trial: nil unless the copy is to exist beside its original.
    func announce(
        lostFrom: WallTime,
        knownUntil: WallTime?,
        trial: OptionRoles? = nil,
        notes: BackupNotes? = nil,
        in data: String
    ) throws {
        guard let state = groups.first?.state else { return }
        let point = RestorePoint(
            previousClusterID: backup.manifest.clusterID,
            lostFrom: lostFrom,
            lostUntil: max(NodeClock.wall, lostFrom, knownUntil ?? 0),
            ends: Dictionary(groups.map { ($0.group, $0.position) }) { first, _ in first },
            folder: data,
            notes: notes,
            trial: trial
        )
        let digest = state.digest
        try state.begin()
        for feature in installation.features { try feature.note(point, in: state) }
        state.keep()
        let commands = try installation.features.flatMap { try $0.commands(after: point, in: state) }
        for group in groups { try group.execute(commands.filter { $0.group == group.group }, with: installation) }
        // Earlier releases would take the new rows for damage.
        if state.digest != digest { try FolderLevel(installation.catalogue.featureLevel, version: nil).note(in: data) }
    }

    /// What was restored.
    var report: JSONObject {
        let rows = groups.map { group in
            JSONValue(members: [
                "group": .whole(group.group.rawValue),
                "index": .whole(group.position.appliedIndex.rawValue),
                "time": .time(WallTime(reaching: group.position.time)),
                "digest": .string(group.state.digest.text),
                "comparedDigests": .whole(group.comparedDigests),
            ])
        }
        var report = JSONObject()
        report.set("oldClusterId", .string(backup.manifest.clusterID))
        report.set("until", .time(time))
        if let unsupportedLevel { report.set("endsBeforeFeatureLevel", .whole(unsupportedLevel.rawValue)) }
        report.set("groups", .array(rows))
        report.set("lostObjects", .array(lostObjects.map { .string($0.name) }))
        return report
    }
}

extension JSONValue {
    static func whole(_ number: some BinaryInteger) -> JSONValue { .int(Int64(clamping: number)) }

    /// Null for the time of a group in which nothing has happened.
    static func time(_ time: WallTime) -> JSONValue { time > 0 ? .string(time.text) : .null }
}
