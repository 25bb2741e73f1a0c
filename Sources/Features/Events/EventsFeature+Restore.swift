import Basics
import EventStream
import JSON
package import Node
import Records
package import StateMachine

extension EventsFeature {
    package func note(_ restore: RestorePoint, in clusterState: any GroupState) throws {
        // A backup of the first level has no stream, so nobody has a cursor.
        guard try clusterState.featureLevel() != nil else { return }
        try RestoreRecord.add(
            forkID: .random(in: 1..<1 << 46),
            previousClusterID: restore.previousClusterID,
            ends: restore.ends,
            to: clusterState
        ) {
            let lost = (restore.lostFrom.rawValue, restore.lostUntil.rawValue)
            return .restored(from: restore.previousClusterID, lost: lost, lineage: $0)
        }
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
