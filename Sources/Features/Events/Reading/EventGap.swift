import Basics
package import EventStream
import HTTPAPI
package import JSON
import Node

extension EventReader {
    /// Moves a cursor to the oldest event that is kept, but only in the groups where it has expired.
    ///
    /// - Returns: also one gap for each of those groups: the times between which its events are gone, and the entries.
    package func skippingExpired(_ cursor: EventCursor) async throws -> (cursor: EventCursor, gaps: [JSONValue]) {
        let start = try await current(cursor)
        var (cursor, gaps) = (start, [JSONValue]())
        for group in groupIDs {
            var next: EventBatch?
            while next == nil {
                do {
                    next = try await read(group, after: cursor, limit: 1)
                } catch EventStreamError.expired {
                    cursor[group] = try await oldestPosition(of: group, insteadOf: cursor[group])
                }
            }
            guard cursor[group] != start[group] else { continue }
            func date(_ time: GroupTime?) -> JSONValue {
                time.flatMap { $0 > 0 ? .string(DateTime.text($0.rawValue)) : nil } ?? .null
            }
            gaps.append(
                JSONValue(members: [
                    "group": .int(Int64(group.rawValue)), "from": date(start[group].time),
                    "until": date(next?.events.first?.time ?? max(GroupTime(by: clock.agreedDate), start[group].time)),
                    "firstIndex": .int(Int64(min(start[group].index.next, cursor[group].index).rawValue)),
                    "lastIndex": .int(Int64(cursor[group].index.rawValue)),
                ])
            )
        }
        return (cursor, gaps)
    }

    func oldestPosition(of group: GroupID, insteadOf expired: EventPosition) async throws -> EventPosition {
        let oldest = try await earliest()[group]
        guard oldest != expired else { throw EventStreamError.unavailable("the history is being trimmed") }
        return oldest
    }
}
