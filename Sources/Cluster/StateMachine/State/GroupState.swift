package import Identifiers
public import Records

/// A group's state as commands see it and events change it: the rows of all modules (`Catalogue`), receipts of requests
/// among them. Every answer shows what was applied before, saved or not. What is asked of rows stands beside each
/// record.
///
/// Implementations throw only when the storage fails; a missing row is nil or an empty list. Lists have a fixed order.
public protocol GroupState: RecordStore {}

/// A group's state as its replica changes it. Changes are in memory, where they can be taken back, until they are
/// saved.
package protocol TransactionalState: GroupState {
    /// What is saved.
    var position: StatePosition { get }
    /// The members of the group as they are saved, in a form of the owner's; empty before the first `setMembership`.
    var membership: [UInt8] { get }
    /// Of everything that replicas have in common but the position, as it is now, saved or not: equal wherever the same
    /// entries were applied.
    var digest: StateDigest { get }
    /// The same as it is saved; costs nothing.
    var savedDigest: StateDigest { get }
    /// Whether so much is in memory alone that it ought to be saved.
    var needsSaving: Bool { get }
    /// Whether three quarters of that are reached.
    var needsSavingSoon: Bool { get }
    /// Keeps what was changed before. From here on changes belong to a batch that is open, and can be taken back.
    func begin() throws
    /// Opens another batch over those that are open.
    func beginNext() throws
    /// Replaces the members: at most `StateLimits.membershipBytes`.
    func setMembership(_ bytes: [UInt8]) throws
    /// Marks a point behind `begin` to go back to. Savepoints do not nest.
    func setSavepoint() throws
    func releaseSavepoint() throws
    func rollBackToSavepoint() throws
    /// What the oldest open batch has changed stays.
    func keep()
    /// Takes back what open batches have changed, from the newest on, until only so many are left open.
    func rollback(to count: Int) throws
    /// Begins to save all changes together with the position. More may be made meanwhile; what was changed
    /// before can no longer be taken back.
    func beginSaving(_ position: StatePosition) throws
    /// Ends it, and waits for it if need be. If it has failed nothing is saved, and everything is in memory as before.
    func endSaving() throws
}

extension TransactionalState {
    /// Takes back what all open batches have changed, unless it was kept or saved.
    package func rollback() throws { try rollback(to: 0) }

    /// Saves all changes at once.
    package func commit(_ position: StatePosition) throws {
        try beginSaving(position)
        try endSaving()
    }
}

/// Bounds of what a state keeps.
package enum StateLimits {
    /// Bytes of the members of a group.
    package static let membershipBytes = 64 << 10
    /// Receipts that are forgotten at once, for each lane and gateway.
    package static let forgottenReceipts = 20_480
    /// For how long it is known how far a gateway was that says nothing more, in milliseconds: no request of it can
    /// still be on its way then.
    package static let gatewayMilliseconds: Int64 = 24 * 60 * 60 * 1_000
}

/// How far a group's state is: written in the same transaction as the effects it stands for.
package struct StatePosition: Hashable, Sendable {
    /// Index of the last log entry whose effects are in the state.
    package var appliedIndex: LogIndex
    package var appliedTerm: Term
    package var time: GroupTime
    /// The last key counter that was given out.
    package var keyCounter: Int64
    /// The checksum of all events that were applied, in their order.
    package var chain: UInt32
    /// The last entry that was left out because a majority could not apply it; 0 if there was none.
    package var voidedIndex: LogIndex

    package init(
        appliedIndex: LogIndex = .zero,
        appliedTerm: Term = .zero,
        time: GroupTime = 0,
        keyCounter: Int64 = 0,
        chain: UInt32 = 0,
        voidedIndex: LogIndex = .zero
    ) {
        self.appliedIndex = appliedIndex
        self.appliedTerm = appliedTerm
        self.time = time
        self.keyCounter = keyCounter
        self.chain = chain
        self.voidedIndex = voidedIndex
    }
}

/// An error of the storage. One that is none of these is a failure of the device: nothing is known about what reached
/// it, and the process must end.
package protocol StorageFailure: Error {
    /// There is no space left; the transaction is to be rolled back, and may be tried again later.
    var isOutOfSpace: Bool { get }
    /// What is stored is not what was written: the rest must not be trusted either.
    var isDamage: Bool { get }
    /// The change does not fit the rows that are there.
    var isMisfit: Bool { get }
    /// Why commands are refused while there is no space left.
    var refusal: String { get }
}

extension StorageFailure {
    package var refusal: String { "the disk is full" }
}
