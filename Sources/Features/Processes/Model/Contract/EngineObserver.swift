/// Notifies other modules within the engine's transaction (`docs/internals/runners.md`). It is called in the middle
/// of the engine's steps, so it may emit its own events but must not call back into the engine.
package protocol EngineObserver: Sendable {
    /// Whether other groups have to report on an instance with these tags to the first group of instances.
    func follows(tags: [String]) -> Bool

    /// Such a report has arrived.
    func received(_ report: RunReport, in transaction: Transaction) throws

    /// A tagged root instance of the first group has ended.
    func instanceEnded(_ key: Key, tags: [String], in transaction: Transaction) throws

    /// An instance with such tags has ended, and is about to be run again in the first group.
    ///
    /// - Returns: the run that awaits the report `started`, if any.
    /// - Throws: a rejection if it may not run now.
    func reopenRun(of instance: Key, for creation: inout Command.CreateInstance, in transaction: Transaction) throws
        -> Key?

    /// An incident was raised in this root instance, or in an instance that it called.
    func incidentRaised(under root: Key, in transaction: Transaction) throws

    /// A client has published a message.
    func messagePublished(_ message: MessageRecord, in transaction: Transaction) throws

    /// A message's time to live is over, in whichever group it was buffered.
    ///
    /// - Returns: whether `messageReturned` is to get it.
    func messageExpired(_ message: MessageRecord, in transaction: Transaction) throws -> Bool

    /// An expired message has come back to the first group of instances. Since feature level 6.
    func messageReturned(_ message: MessageRecord, in transaction: Transaction) throws
}
