import Synchronization

/// Bounds the memory that large bodies take before anybody knows who sends them. A connection on which a request has
/// been admitted is not counted.
final class StrangerBodies: Sendable {
    /// One body's part of the room, which is free again when this is gone.
    final class Share {
        private let bodies: StrangerBodies
        private var held = 0

        init(of bodies: StrangerBodies) { self.bodies = bodies }

        deinit { self.bodies.used.subtract(self.held, ordering: .relaxed) }

        /// - Returns: false if there is no room for a body of so many bytes.
        func grow(to count: Int) -> Bool {
            let more = count - StrangerBodies.freeBytes - self.held
            guard more > 0 else { return true }
            self.held += more
            return self.bodies.used.add(more, ordering: .relaxed).newValue <= StrangerBodies.byteLimit
        }
    }

    /// Of all together.
    private static let byteLimit = 128 << 20
    /// So much each may have in any case, so that ordinary requests go on while the room is full.
    private static let freeBytes = 64 << 10

    private let used = Atomic(0)
}

extension Problem {
    static let noRoomForBody = Problem(
        status: 503,
        title: "RESOURCE_EXHAUSTED",
        detail: "Too many large requests are arriving on new connections; try again"
    )
}
