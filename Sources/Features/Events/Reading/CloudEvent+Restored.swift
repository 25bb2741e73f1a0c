import Basics
package import EventStream
import HTTPAPI
import JSON

extension CloudEvent {
    /// The event `stream.restored`.
    ///
    /// - Parameters:
    ///   - lost: the period, in milliseconds since 1970.
    ///   - lineage: after a restore, with its own fork.
    ///   - revertedTo: after a revert, where the last branch was cut.
    package static func restored(
        from clusterID: String,
        lost: (from: Int64, until: Int64),
        lineage: [StreamFork],
        revertedTo: EventCursor? = nil
    ) -> CloudEvent {
        func date(_ milliseconds: Int64) -> JSONValue {
            milliseconds > 0 ? .string(DateTime.text(milliseconds)) : .null
        }
        // Each fork ends the branch that the one before it has begun.
        let ends = lineage.map(\.end) + (revertedTo.map { [$0] } ?? [])
        let kept = zip([nil] + lineage.map { Optional($0.name) }, ends).flatMap { branch, end in
            end.groups.map { group in
                JSONValue(members: [
                    "branch": branch.map { .string($0) } ?? .null, "group": .int(Int64(group.rawValue)),
                    "lastIndex": .int(Int64(end[group].index.rawValue)), "lastTime": date(end[group].time.rawValue),
                ])
            }
        }
        var event = CloudEvent()
        (event.type, event.source, event.subject) = (restoredType, "/cluster", clusterID)
        (event.time, event.dataSchema) = (GroupTime(lost.until), "urn:\(event.type):1")
        event.data = JSONValue(members: [
            "previousClusterId": .string(clusterID), "lostFrom": date(lost.from), "lostUntil": date(lost.until),
            "kept": .array(kept), "isRevert": .bool(revertedTo != nil),
        ]).serialized()
        return event
    }
}
