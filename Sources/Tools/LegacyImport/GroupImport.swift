import BPMNModel
import BPMNParsing
import Basics
import ProcessEngine
import RaftCore
import RaftLog
import Records
import ReplicaCore
import SQLite
import StateStore

/// Writes one group as the next generation of its state and history, beside the old one.
///
/// Every node of a cluster imports its own folder. The result therefore depends only on the committed log, never on
/// how much of it a node had saved or archived.
struct GroupImport {
    let old: LegacyGroup
    let folder: StateFolder
    let retention: Duration
    let progress: ImportProgress

    var generation: UInt64 { old.status.stateGeneration + 1 }

    init(_ old: LegacyGroup, data: String, schema: Schema, retention: Duration, progress: ImportProgress) throws {
        self.old = old
        self.retention = retention
        self.progress = progress
        let history = old.id == .cluster ? nil : "\(data)/history"
        folder = try StateFolder(path: "\(data)/state", historyPath: history, group: old.id, schema: schema)
    }

    /// Removes whatever an unfinished import has written.
    func discard() throws { try folder.removeAll(except: old.status.stateGeneration) }

    func run(log: any DurableLog) throws {
        progress.note("verifying group \(old.id)")
        try old.checkState()
        let position = try writeState()
        // Nodes have archived and expired different instances, so those that have ended count in no digest.
        let database = try Database(path: folder.file(of: generation).path)
        try database.execute("UPDATE engine_position SET digestArchivedFirst = 0, digestArchivedSecond = 0")
        try database.checkpoint(.truncate)

        let members = try Membership(decoding: old.membership).configuration
        let start = SnapshotMetadata(index: position.appliedIndex, term: position.appliedTerm, configuration: members)
        var hardState = old.status.hardState
        hardState.commit = position.appliedIndex
        hardState.term = max(hardState.term, position.appliedTerm)
        let incarnation = old.status.incarnation
        try log.createGroup(old.id, incarnation: incarnation, snapshot: start)
        try log.append(LogWrite(group: old.id, incarnation: incarnation, stateGeneration: generation))
        try log.append(
            LogWrite(group: old.id, incarnation: incarnation, hardState: hardState, entries: try old.undecidedEntries())
        )
    }

    private func writeState() throws -> StatePosition {
        let target = try ImportedState(folder.open(generation, mayCreate: true), at: old.saved, progress: progress)
        var events = LegacyEvents(state: target.state)
        if !old.membership.isEmpty { try target.state.setMembership(old.membership) }
        try copyRows(to: target, events)
        try old.forEachEntry(after: old.saved.appliedIndex, through: old.committed) { entry in
            (target.position.appliedIndex, target.position.appliedTerm) = (entry.index, entry.term)
            do {
                if !entry.payload.isEmpty { try events.apply(batch: entry.payload, at: &target.position) }
            } catch let failure as DecodingFailure {
                throw old.unreadableTail(entry.index, "cannot be read (\(failure))")
            }
            try target.count("log entries of group \(old.id)")
        }
        try events.receipts.forEach(saved: old.state) { request in
            try target.state.put(request)
            try target.count("idempotency keys")
        }
        try assignContinuations(target.state)
        if old.id != .cluster { try layOutDefinitions(target.state) }
        try target.save()
        // A node that has joined and received nothing yet has no history.
        if target.position.appliedIndex > .zero, let history = try folder.openHistory(generation) {
            try HistoryImport(group: self, history: history, live: target).run()
        }
        target.state.requestDurableCommit()
        try target.save()
        return target.position
    }

    private func copyRows(to target: ImportedState, _ events: LegacyEvents) throws {
        let unchanged: [any Record.Type] = [
            DefinitionRecord.self, ResourceRecord.self, StartSubscriptionRecord.self, TakenFlowRecord.self,
            TimerRecord.self, SubscriptionRecord.self, MessageRecord.self, GroupLinkRecord.self,
        ]
        for type in unchanged + HistoryImport.instanceTables { try target.copy(type, from: old.state) }
        try old.state.forEach("SELECT continuationKey, processInstanceKey, steps FROM continuation") { row in
            var steps = ByteReader(row.blob(2))
            try events.addContinuation(Key(row.int64(0)), instance: Key(row.int64(1)), steps: &steps)
        }
        try old.state.forEach("SELECT targetGroup, sequence, content FROM outbox") { row in
            var content = ByteReader(row.blob(2))
            let group = GroupID(UInt32(clamping: row.int64(0)))
            try target.state.insert(try LegacyEvents.outboxRecord(to: group, sequence: row.int64(1), content: &content))
        }
        try old.state.forEach("SELECT subject, incidentKey, quarantinedAt FROM quarantine") { row in
            let incident = row.isNull(1) ? nil : Key(row.int64(1))
            try events.addQuarantine(row.text(0), incident: incident, at: GroupTime(row.int64(2)))
        }
    }

    /// A continuation belongs to the root of its instance, and is paid for by that root's budget.
    private func assignContinuations(_ state: SQLiteState) throws {
        let continuations = state.rows(ContinuationRecord.self)
        for row in try continuations.scan(limit: .max) {
            let root = try state.processInstance(row.rootInstanceKey).flatMap {
                try state.processInstance($0.rootInstanceKey)
            }
            let key = root.flatMap { $0.state == .active ? $0.key : nil } ?? Key(0)
            try continuations.update(row.id) { ($0.rootInstanceKey, $0.payerKey) = (key, key) }
        }
    }

    /// Rows refer to elements and flows by their position in the model. Format 1 did not record that order.
    private func layOutDefinitions(_ state: SQLiteState) throws {
        for definition in try state.rows(DefinitionRecord.self).scan(limit: .max) {
            guard try state.activeInstance(of: definition.key) != nil,
                let resource = try state.resource(definition.resourceKey)
            else { continue }
            let models: [ProcessModel]
            do {
                models = try BPMNParser.parse(resource.content, resourceName: resource.name, isDeployed: true).processes
            } catch {
                throw ImportFailure(
                    "Version \(definition.version) of process '\(definition.processID)' has running instances, but "
                        + "its model is no longer valid. Finish or cancel them with the old version. \(error)"
                )
            }
            for model in models where model.id == definition.processID {
                var layout = ProcessLayoutRecord.blank
                layout.definitionKey = definition.key
                (layout.elementIDs, layout.flowIDs) = (model.elements.map(\.id), model.flows.map(\.id))
                try state.insert(layout)
            }
        }
    }
}

/// A new state that is being filled, and is saved whenever enough has changed.
final class ImportedState {
    let state: SQLiteState
    var position: StatePosition
    private let progress: ImportProgress

    init(_ state: SQLiteState, at position: StatePosition, progress: ImportProgress) throws {
        self.state = state
        self.position = position
        self.progress = progress
        try state.begin()
    }

    func copy<Row: Record>(_ type: Row.Type, from source: LegacyDatabase, where condition: String = "1") throws {
        let subject = "rows of \(Row.table.name)"
        try source.forEach(type, where: condition) { row in
            try state.insert(row)
            try count(subject)
        }
    }

    func count(_ subject: String) throws {
        progress.count(subject)
        if state.needsSaving { try save() }
    }

    func save() throws {
        try state.commit(position)
        try state.checkpointIfNeeded()
        try state.begin()
    }
}

/// Reports what the import is doing, about once a second.
final class ImportProgress {
    private let report: (String) -> Void
    private var counts: [String: Int] = [:]
    private var lastReport = ContinuousClock.now

    init(_ report: @escaping (String) -> Void) { self.report = report }

    func count(_ subject: String) {
        counts[subject, default: 0] += 1
        note("imported \(counts[subject, default: 0]) \(subject)")
    }

    func note(_ text: @autoclosure () -> String) {
        guard ContinuousClock.now - lastReport >= .seconds(1) else { return }
        lastReport = .now
        report(text())
    }
}
