package import Basics
import Records
package import StateMachine

/// Counts the events in the log of an old main site that a takeover has not kept.
package struct LostWork: Sendable {
    private let end: EventCursor
    private var events = 0
    private var instances = 0
    private var completions = 0

    /// Nil without a takeover.
    ///
    /// - Parameters:
    ///   - takeovers: oldest first.
    ///   - epoch: that of the log, which is the time of the takeover that began it.
    package init?(takeovers: [RestoreRecord], afterEpoch epoch: Int64) {
        let ends = takeovers.map(\.fork.end)
        let own = ends.first { end in end.groups.contains { end[$0].time.rawValue >= epoch } }
        guard let end = own ?? ends.last else { return nil }
        self.end = end
    }

    /// The first entry to count. The events of group 0 have numbers of their own, so any of its entries may count.
    package func firstIndex(of group: GroupID) -> LogIndex { group == .cluster ? .zero : end[group].index.next }

    /// - Parameter logged: of one entry.
    package mutating func count(_ logged: [Event], of group: GroupID) throws {
        var types: [String] = []
        if group == .cluster {
            var rows = logged.compactMap { $0.as(ClusterEventKept.self)?.row }
            for event in logged { rows += try event.as(ClusterEventsKept.self)?.rows() ?? [] }
            for row in rows where UInt64(clamping: row.id.rawValue) > end[.cluster].index.rawValue {
                var reader = ByteReader(row.content)
                types.append(try CloudEvent(from: &reader).type)
            }
        } else {
            var batch = NotedBatch(logged)
            try batch.visit(EventSelection()) { event, _ in
                types.append(event.type)
                return true
            }
        }
        // A site that is cut off raises alarms even if it is idle.
        events += types.count { !$0.hasPrefix("thalweg.alarm.") }
        instances += types.count { $0 == "thalweg.instance.created" }
        completions += types.count { $0 == "thalweg.job.completed" || $0 == "thalweg.task.completed" }
    }

    /// Nil if nothing was lost.
    ///
    /// - Parameter firstIndexes: where the log of each group begins.
    package func summary(firstIndexes: [GroupID: LogIndex]) -> String? {
        let isCompacted = firstIndexes.contains { $0.key != .cluster && $0.value > firstIndex(of: $0.key) }
        guard events > 0 || isCompacted else { return nil }
        return (isCompacted ? "at least " : "")
            + "\(instances) started instances and \(completions) completed jobs or tasks, in \(events) events"
    }
}
