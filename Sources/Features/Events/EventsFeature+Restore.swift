import ClusterState
import EventStream
import HTTPAPI
import Identifiers
import JSON
package import Node
import Records
package import StateMachine

extension EventsFeature {
    package func note(_ restore: RestorePoint, in clusterState: any GroupState) throws {
        // Without a stream, nobody has a cursor.
        guard try clusterState.featureLevel() ?? .first >= EventsNoted.since else { return }
        let groups = restore.ends.filter { $0.key != .cluster }.sorted { $0.key < $1.key }.map { group, end in
            JSONValue(members: [
                "group": .int(Int64(group.rawValue)), "lastIndex": .int(Int64(end.appliedIndex.rawValue)),
                "lastTime": end.time > 0 ? .string(DateTime.text(end.time.rawValue)) : .null,
            ])
        }
        var event = CloudEvent()
        (event.type, event.source, event.subject) = (CloudEvent.restoredType, "/cluster", restore.previousClusterID)
        (event.time, event.dataSchema) = (GroupTime(by: restore.lostUntil), "urn:\(event.type):1")
        event.data = JSONValue(members: [
            "previousClusterId": .string(restore.previousClusterID),
            "lostFrom": .string(DateTime.text(restore.lostFrom.rawValue)),
            "lostUntil": .string(DateTime.text(restore.lostUntil.rawValue)), "groups": .array(groups),
        ]).serialized()
        try RestoreRecord.add(
            event,
            forkID: .random(in: 1..<1 << 46),
            previousClusterID: restore.previousClusterID,
            ends: restore.ends,
            to: clusterState
        )
    }

    package func outsideEffects(of events: [Event]) -> [String] {
        var (batch, effects) = (NotedBatch(events), [String]())
        _ = try? batch.visit(EventSelection(types: ["thalweg.job.completed", "thalweg.task.completed"])) { event, _ in
            let data = (try? JSONParser.parse(event.data))?.objectValue
            let (element, work) = (data?["elementId"]?.stringValue ?? "", data?["jobType"]?.stringValue)
            effects.append(
                "'\(element)' of process '\(event.resourceID)' was completed by "
                    + (work.map { "a job of type '\($0)'" } ?? "a user")
            )
            return true
        }
        return effects
    }
}
