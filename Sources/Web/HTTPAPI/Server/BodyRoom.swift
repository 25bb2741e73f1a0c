import Synchronization

/// A memory budget for large bodies in transit (`docs/internals/http.md`).
package final class BodyRoom: Sendable {
    /// One body's reservation, released on deinit.
    package final class Share: Sendable {
        private let room: BodyRoom
        private let held = Atomic(0)

        init(of room: BodyRoom) { self.room = room }

        deinit { self.room.used.subtract(self.held.load(ordering: .relaxed), ordering: .relaxed) }

        /// - Returns: false if the budget is exceeded. The bytes are counted either way.
        package func resize(to count: Int) -> Bool {
            let wanted = max(0, count - BodyRoom.freeBytes)
            let more = wanted - self.held.exchange(wanted, ordering: .relaxed)
            return self.room.used.add(more, ordering: .relaxed).newValue <= self.room.byteLimit || more <= 0
        }
    }

    /// Every body gets this much for free, so that ordinary requests succeed while the budget is exhausted.
    package static let freeBytes = 16 << 10

    private let byteLimit: Int
    private let used = Atomic(0)

    init(byteLimit: Int) { self.byteLimit = byteLimit }
}

/// A server's memory budgets. Unauthenticated clients have their own, so that they cannot exhaust those of its users.
struct BodyRooms: Sendable {
    private let strangers: BodyRoom?
    private let requests: BodyRoom
    private let answers: BodyRoom

    init(_ limits: HTTPAPIConfiguration.Limits, hasLogin: Bool) {
        self.strangers = hasLogin ? BodyRoom(byteLimit: limits.bytesInFlight / 2) : nil
        self.requests = BodyRoom(byteLimit: limits.bytesInFlight)
        self.answers = BodyRoom(byteLimit: limits.bytesInFlight)
    }

    func forRequests(of peer: Peer) -> BodyRoom { peer.isKnown ? self.requests : self.strangers ?? self.requests }

    func forAnswers(to peer: Peer) -> BodyRoom { peer.isKnown ? self.answers : self.strangers ?? self.answers }
}

extension Problem {
    package static let noRoomForBody = Problem(
        status: 503,
        title: "RESOURCE_EXHAUSTED",
        detail: "This node is receiving too many large requests. Retry shortly"
    )

    static let spoolUnavailable = Problem(
        status: 503,
        title: "RESOURCE_EXHAUSTED",
        detail: "This node could not read the request back from its disk; try again, or try another node"
    )

    package static let noRoomForAnswer = Problem(
        status: 503,
        title: "RESOURCE_EXHAUSTED",
        detail: "This node is sending too many large responses. Retry shortly, or request less"
    )
}
