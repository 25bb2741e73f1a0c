package import Basics
package import EventStream

extension EventReader {
    /// Before the first event of that time or later that is still kept.
    package func cursor(at time: GroupTime) async throws -> EventCursor {
        guard time > 1 else { return try await earliest() }
        var cursor = try await latest().rewound(to: time)
        while true {
            do {
                _ = try await read(after: cursor, limit: 1)
                return cursor
            } catch EventStreamError.expired(let group) {
                cursor[group] = try await oldestPosition(of: group, insteadOf: cursor[group])
            }
        }
    }
}
