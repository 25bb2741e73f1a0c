/// Hears, within the engine's transaction, what other modules have to follow (`docs/internals/schedules.md`). It is
/// called in the middle of the engine's steps: it may emit events of its own, but must not have the engine do anything.
package protocol EngineObserver: Sendable {
    /// Whether other groups have to report on an instance with these tags to the first group of instances.
    func follows(tags: [String]) -> Bool

    /// Such a report has arrived.
    func received(_ report: RunReport, in transaction: Transaction) throws

    /// An instance of the first group that has tags, and that no other has called, has ended.
    func instanceEnded(_ key: Key, tags: [String], in transaction: Transaction) throws

    /// An incident was raised in this instance, which no other has called, or in an instance below it.
    func incidentRaised(under root: Key, in transaction: Transaction) throws

    /// A client has published a message.
    func messagePublished(_ message: MessageRecord, in transaction: Transaction) throws
}
