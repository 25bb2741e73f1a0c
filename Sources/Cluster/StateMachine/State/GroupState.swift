package import Basics
public import Records

/// A group's state as commands see it and events change it: the rows of all modules (`Catalogue`), including receipts.
/// Every read shows all earlier changes, saved or not. Each record declares its own queries.
///
/// Implementations throw only when the storage fails; a missing row is nil or an empty list. Lists have a fixed order.
public protocol GroupState: RecordStore {}

/// A group's state as its replica changes it. Changes stay in memory, where they can be rolled back, until they are
/// saved.
package protocol TransactionalState: GroupState {
    /// The position of the last save.
    var position: StatePosition { get }
    /// The saved members of the group, in the owner's encoding; empty before the first `setMembership`.
    var membership: [UInt8] { get }
    /// The current digest of all replicated rows, saved or not. It is equal wherever the same entries were applied.
    var digest: StateDigest { get }
    /// The digest of the last save, which needs no computation.
    var savedDigest: StateDigest { get }
    /// Whether the unsaved changes are large enough to need a save.
    var needsSaving: Bool { get }
    /// Whether three quarters of that are reached.
    var needsSavingSoon: Bool { get }
    /// Commits all earlier changes and opens a batch, whose changes can be rolled back.
    func begin() throws
    /// Opens another batch over those that are open.
    func beginNext() throws
    /// Replaces the members: at most `StateLimits.membershipBytes`.
    func setMembership(_ bytes: [UInt8]) throws
    /// Sets a savepoint in the current batch. Savepoints do not nest.
    func setSavepoint() throws
    func releaseSavepoint() throws
    func rollBackToSavepoint() throws
    /// Commits the oldest open batch.
    func keep()
    /// Rolls back open batches, newest first, until only `count` are left.
    func rollback(to count: Int) throws
    /// Starts saving all changes together with the position. More may be made meanwhile; the earlier ones can no longer
    /// be rolled back.
    func beginSaving(_ position: StatePosition) throws
    /// Finishes the save, waiting if necessary. After a failure nothing is saved, and all changes are still in memory.
    func endSaving() throws
}

extension TransactionalState {
    /// Rolls back all open batches.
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
    /// The most receipts that are deleted at once, for each lane and gateway.
    package static let forgottenReceipts = 20_480
    /// How long a silent gateway's progress is kept, in milliseconds. None of its requests can still be in flight then.
    package static let gatewayMilliseconds: Int64 = 24 * 60 * 60 * 1_000
}

/// A state's position in the log. It is written in the same transaction as the effects up to it.
package struct StatePosition: Hashable, Sendable {
    /// Index of the last log entry whose effects are in the state.
    package var appliedIndex: LogIndex
    package var appliedTerm: Term
    package var time: GroupTime
    /// The last key counter that was issued.
    package var keyCounter: Int64
    /// The checksum of all events that were applied, in their order.
    package var chain: UInt32
    /// The last entry that was skipped because a majority could not apply it; 0 if there was none.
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

/// A storage error. One that is none of these kinds is a device failure: what reached the disk is unknown, and the
/// process must exit.
package protocol StorageFailure: Error {
    /// There is no space left; the transaction is to be rolled back, and may be tried again later.
    var isOutOfSpace: Bool { get }
    /// The stored data is corrupt, so the rest cannot be trusted either.
    var isDamage: Bool { get }
    /// The change conflicts with existing rows.
    var isMisfit: Bool { get }
    /// Why commands are refused while there is no space left.
    var refusal: String { get }
}

extension StorageFailure {
    package var refusal: String { "the disk is full" }
}
