import ProcessEngine
import Records
import TestCatalogue
import Testing

@testable import StateStore

/// What must hold after every scenario.
extension EngineHarness {
    func verify(sourceLocation: SourceLocation = #_sourceLocation) throws {
        for fault in try replayFaults() + faults() { Issue.record("\(fault)", sourceLocation: sourceLocation) }
    }

    /// In what followers differ that only get the events.
    func replayFaults() throws -> [String] {
        var faults: [String] = []
        for group in [cluster, instances] {
            let replay = try group.replayed()
            if replay.events != group.events { faults.append("events change on the way") }
            let (leader, follower) = (try StateDump(group.state), try StateDump(replay.state))
            if leader != follower {
                faults.append("group \(group.number): a follower differs:\n\(follower.difference(from: leader))")
            }
            // The cluster group has no instances to archive.
            let archiving = group === cluster ? replay.state : try group.replayed(archives: true).state
            if archiving.digest != group.state.digest { faults.append("another digest after archiving") }
            if try SQLiteState.recomputeDigest(archiving.database) != archiving.digest {
                faults.append("a digest that is not that of the rows")
            }
        }
        return faults
    }

    /// What is wrong in the state of the instances; nothing, if the engine keeps its books.
    func faults() throws -> [String] {
        let elements = try StateDump.elementInstances(state)
        let byKey = Dictionary(uniqueKeysWithValues: elements.map { ($0.key, $0) })
        var faults: [String] = []
        // Flows on their way are counted, too.
        if try state.continuations(after: Key(0), limit: 1).isEmpty, try StateDump.count("held_input", state) == 0 {
            faults += countFaults(elements)
        }
        for element in elements {
            if let scope = element.scopeKey, !element.state.isFinal, byKey[scope]?.state.isFinal ?? true {
                faults.append("'\(element.elementID)' lives on in a scope that ended")
            }
            if element.state.isFinal != (element.endedAt != nil) {
                faults.append(
                    "'\(element.elementID)' is \(element.state) with end \(String(describing: element.endedAt))"
                )
            }
        }
        for instance in try StateDump.processInstances(state) {
            let isActive = byKey[instance.key].map { !$0.state.isFinal } ?? false
            if isActive != (instance.state == .active) {
                faults.append("instance \(instance.key) is \(instance.state)")
            }
            if let parent = instance.parentInstanceKey, isActive,
                try state.processInstance(parent)?.state != .active
            {
                faults.append("called instance \(instance.key) outlived its caller")
            }
        }
        return try faults + workFaults(byKey) + ownerFaults(byKey) + incidentFaults(elements, byKey)
    }

    private func countFaults(_ elements: [ElementInstanceRecord]) -> [String] {
        var children: [Key: Int32] = [:]
        for element in elements where !element.state.isFinal {
            if let scope = element.scopeKey { children[scope, default: 0] += 1 }
        }
        return elements.filter { $0.activeChildren != children[$0.key] ?? 0 }
            .map { "'\($0.elementID)' counts \($0.activeChildren) children and has \(children[$0.key] ?? 0)" }
    }

    private func workFaults(_ elements: [Key: ElementInstanceRecord]) throws -> [String] {
        var faults: [String] = []
        for job in try StateDump.jobs(state) {
            let isOpen = job.state != .completed && job.state != .canceled
            let element = elements[job.elementInstanceKey]
            let waiting: ElementState =
                switch job.role {
                case .element, .adHocSubProcess, .creatingListener, .assigningListener, .updatingListener,
                    .completingListener:
                    .activated
                case .startListener, .beforeAllListener: .activating
                case .endListener: .completing
                case .cancelListener, .cancelingListener: .terminating
                }
            let awaited = try element.flatMap { try state.awaitedJob(of: $0) }
            if isOpen, element?.state != waiting || awaited?.key != job.key {
                faults.append("job \(job.key) of '\(job.elementID)' is \(job.state) without an element that waits")
            }
            if isOpen == (job.endedAt != nil) { faults.append("job \(job.key) is \(job.state) with a wrong end") }
        }
        for task in try StateDump.userTasks(state) where !task.state.isFinal {
            if elements[task.elementInstanceKey]?.state != (task.state == .canceling ? .terminating : .activated) {
                faults.append("user task \(task.key) is open without an element that waits")
            }
        }
        return faults
    }

    /// Whatever hangs on an element instance goes with it. What can be undone stays as long as its instance.
    private func ownerFaults(_ elements: [Key: ElementInstanceRecord]) throws -> [String] {
        var faults: [String] = []
        let lasting = [CompensationRecord.table.name, "undo_value", "node_override", "reentry"]
        for record in Catalogue.installed.records where !lasting.contains(record.table.name) {
            guard case .elementInstance(let column) = record.table.owner else { continue }
            let sql = "SELECT DISTINCT \(column) FROM \(record.table.name) WHERE \(column) IS NOT NULL ORDER BY 1"
            for owner in try StateDump.keys(sql, state) where elements[owner]?.state.isFinal ?? true {
                let name = elements[owner].map { "'\($0.elementID)', which has ended" } ?? "\(owner), which is gone"
                faults.append("a row of \(record.table.name) belongs to \(name)")
            }
        }
        return faults
    }

    private func incidentFaults(
        _ elements: [ElementInstanceRecord],
        _ byKey: [Key: ElementInstanceRecord]
    ) throws -> [String] {
        var faults: [String] = []
        let open = try StateDump.incidents(state).filter { !$0.isResolved }
        for incident in open where byKey[incident.elementInstanceKey]?.incidentKey != incident.key {
            faults.append("\(incident.type) of '\(incident.elementID)' is open, but its element does not say so")
        }
        let keys = Set(open.map(\.key))
        for element in elements {
            guard let incident = element.incidentKey else { continue }
            if element.state.isFinal || !keys.contains(incident) {
                faults.append("'\(element.elementID)' is \(element.state) with incident \(incident)")
            }
        }
        return faults
    }
}
