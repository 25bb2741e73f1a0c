import Identifiers
import RaftCore

/// The questions that make reads linearizable: who waits for which of them, and when one is asked anew. Callers that
/// come while a question is under way share the next one.
struct ReadIndexRequests: Sendable {
    private struct Waiter {
        var caller: Requests.Caller
        var deadline: WallTime
        /// The first question that was asked after the caller came: its answer, and that of any later one, will do.
        /// Nil before one was.
        var question: UInt64?
    }

    /// A question whose answer is lost is asked again after this many milliseconds. The answer to the first one still
    /// counts: a node that lags takes longer than this to get as far as it says.
    private static let patience: Int64 = 250

    private var nextID: UInt64
    /// The newest question without an answer, and since when.
    private var open: (id: UInt64, since: WallTime)?
    private var waiters: [Waiter] = []
    private var isClosed = false

    /// - Parameter firstID: greater than any that was used before on this node.
    init(firstID: UInt64) { nextID = firstID }

    /// Enters a caller.
    ///
    /// - Returns: whether it may wait, and the question to be asked, if there is one.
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

    /// Another leader is known.
    ///
    /// - Returns: the question to be asked in place of one that has failed.
    mutating func resume(now: WallTime) -> ReadRequestID? { open == nil ? begin(now) : nil }

    /// Asks anew on behalf of all who wait.
    private mutating func begin(_ now: WallTime) -> ReadRequestID? {
        guard !waiters.isEmpty else { return nil }
        nextID += 1
        open = (nextID, now)
        for position in waiters.indices where waiters[position].question == nil {
            waiters[position].question = nextID
        }
        return ReadRequestID(nextID)
    }

    /// Takes the replica's answer: who may read now, and what is to be asked next.
    mutating func answered(
        _ id: ReadRequestID,
        isReady: Bool,
        now: WallTime
    ) -> (passing: [Requests.Caller], question: ReadRequestID?) {
        let isNewest = open?.id == id.rawValue
        if isNewest { open = nil }
        // A failed question is asked again when another leader is known, or with the next tick.
        guard isReady else { return ([], nil) }
        let passing = waiters.filter { Self.isEnough(id, for: $0) }.map(\.caller)
        guard !passing.isEmpty else { return ([], nil) }
        waiters.removeAll { Self.isEnough(id, for: $0) }
        // Those who came meanwhile have a question of their own to be asked.
        return (passing, isNewest ? begin(now) : nil)
    }

    private static func isEnough(_ id: ReadRequestID, for waiter: Waiter) -> Bool {
        waiter.question.map { $0 <= id.rawValue } ?? false
    }

    /// Ends waiting that took too long, and asks again where an answer is missing.
    mutating func tick(now: WallTime) -> (late: [Requests.Caller], question: ReadRequestID?) {
        let late = waiters.filter { $0.deadline <= now }.map(\.caller)
        if !late.isEmpty { waiters.removeAll { $0.deadline <= now } }
        if let open, now - open.since < Self.patience { return (late, nil) }
        open = nil
        return (late, begin(now))
    }

    /// From now on nobody waits.
    mutating func close() -> [Requests.Caller] {
        isClosed = true
        defer { waiters = [] }
        return waiters.map(\.caller)
    }

    /// What is wrong here, in sentences.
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
