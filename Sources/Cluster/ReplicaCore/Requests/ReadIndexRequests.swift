import Basics
import RaftCore

/// The read index requests that make reads linearizable: which callers wait for which request, and when to retry.
/// Callers that arrive while a request is in flight share the next one.
struct ReadIndexRequests: Sendable {
    private struct Waiter {
        var caller: Requests.Caller
        var deadline: WallTime
        /// The first request sent after the caller arrived; nil until then. Its response, or any later one, releases
        /// the caller.
        var question: UInt64?
    }

    /// A request without a response is repeated after this many milliseconds. A late response still counts, since a
    /// lagging node needs longer than this to reach the read index.
    private static let patience: Int64 = 250

    private var nextID: UInt64
    /// The newest unanswered request, and when it was sent.
    private var open: (id: UInt64, since: WallTime)?
    private var waiters: [Waiter] = []
    private var isClosed = false

    /// - Parameter firstID: greater than any that was used before on this node.
    init(firstID: UInt64) { nextID = firstID }

    /// Adds a caller.
    ///
    /// - Returns: whether it may wait, and the request to send, if any.
    mutating func enter(
        _ caller: Requests.Caller,
        now: WallTime,
        deadline: WallTime
    ) -> (isTaken: Bool, question: ReadRequestID?) {
        guard !isClosed else { return (false, nil) }
        waiters.append(Waiter(caller: caller, deadline: deadline))
        return (true, open == nil ? begin(now) : nil)
    }

    /// - Returns: whether the caller was waiting.
    mutating func leave(_ caller: Requests.Caller) -> Bool {
        guard let place = waiters.firstIndex(where: { $0.caller == caller }) else { return false }
        waiters.remove(at: place)
        return true
    }

    var hasWaiters: Bool { !waiters.isEmpty }

    /// Called when a new leader is known.
    ///
    /// - Returns: the request that replaces a failed one.
    mutating func resume(now: WallTime) -> ReadRequestID? { open == nil ? begin(now) : nil }

    /// Starts a new request for all waiting callers.
    private mutating func begin(_ now: WallTime) -> ReadRequestID? {
        guard !waiters.isEmpty else { return nil }
        nextID += 1
        open = (nextID, now)
        for position in waiters.indices where waiters[position].question == nil {
            waiters[position].question = nextID
        }
        return ReadRequestID(nextID)
    }

    /// Handles the replica's response. Returns the callers that may read now, and the next request.
    mutating func answered(
        _ id: ReadRequestID,
        isReady: Bool,
        now: WallTime
    ) -> (passing: [Requests.Caller], question: ReadRequestID?) {
        let isNewest = open?.id == id.rawValue
        if isNewest { open = nil }
        // A failed request is repeated when a new leader is known, or at the next tick.
        guard isReady else { return ([], nil) }
        let passing = waiters.filter { Self.isEnough(id, for: $0) }.map(\.caller)
        guard !passing.isEmpty else { return ([], nil) }
        waiters.removeAll { Self.isEnough(id, for: $0) }
        // Callers that arrived meanwhile need a request of their own.
        return (passing, isNewest ? begin(now) : nil)
    }

    private static func isEnough(_ id: ReadRequestID, for waiter: Waiter) -> Bool {
        waiter.question.map { $0 <= id.rawValue } ?? false
    }

    /// Expires callers, and repeats a request that got no response.
    mutating func tick(now: WallTime) -> (late: [Requests.Caller], question: ReadRequestID?) {
        let late = waiters.filter { $0.deadline <= now }.map(\.caller)
        if !late.isEmpty { waiters.removeAll { $0.deadline <= now } }
        if let open, now - open.since < Self.patience { return (late, nil) }
        open = nil
        return (late, begin(now))
    }

    /// Removes all callers, and refuses new ones.
    mutating func close() -> [Requests.Caller] {
        isClosed = true
        defer { waiters = [] }
        return waiters.map(\.caller)
    }

    func checkInvariants(_ expect: (Bool, @autoclosure () -> String) -> Void) {
        let newest = open?.id ?? nextID
        expect(newest <= nextID, "question \(newest) is open, and was never asked")
        expect(!isClosed || waiters.isEmpty, "\(waiters.count) callers wait to read from a node that stops")
        for waiter in waiters {
            expect(waiter.question ?? 0 <= nextID, "reader \(waiter.caller) waits for a question that was never asked")
        }
        let callers = waiters.map(\.caller)
        expect(Set(callers).count == callers.count, "a reader waits twice")
    }
}
