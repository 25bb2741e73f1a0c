package import Basics
package import StateMachine

/// Queries for what is due at a given group time.
package protocol ScheduleReader: AnyObject {
    /// Timers due at `now`, by due time then key.
    func dueTimers(now: GroupTime, limit: Int) throws -> [Key]
    /// Activated and backing-off jobs whose deadline is over at `now`, by deadline then key.
    func dueJobs(now: GroupTime, limit: Int) throws -> [Key]
    /// Buffered messages that are expired at `now`, by expiry then key.
    func expiredMessages(now: GroupTime, limit: Int) throws -> [Key]
    /// Continuations by key, at most `limit`, with keys greater than `after`.
    func continuations(after: Key, limit: Int) throws -> [ContinuationPlace]
    /// The earliest time anything of the above is due; nil when nothing is.
    func nextDueTime() throws -> GroupTime?
}

/// Identifies a continuation, without its steps.
package struct ContinuationPlace: Hashable, Sendable {
    package var key: Key
    package var payerKey: Key

    package init(key: Key, payerKey: Key) {
        self.key = key
        self.payerKey = payerKey
    }
}
