package import EventStream
package import Identifiers

extension EventReader {
    /// Before the first event of that time or later that is still kept.
    package func cursor(at time: GroupTime) async throws -> EventCursor {
        let oldest = try await earliest()
        guard time > 1 else { return oldest }
        var cursor = try await latest().rewound(to: time)
        while true {
            do {
                _ = try await read(after: cursor, limit: 1)
                return cursor
            } catch EventStreamError.expired(let group) where cursor[group] != oldest[group] {
                cursor[group] = oldest[group]
            }
        }
    }
}
