package import SQLite
import StateMachine

extension SQLiteError: StorageFailure {
    /// SQLite undoes what a statement did that met a full disk; the transaction is rolled back by its owner.
    package var isOutOfSpace: Bool { isDiskFull }
    package var isDamage: Bool { isCorrupt }
    package var isMisfit: Bool { isConstraint }
}

extension StateStoreError: StorageFailure {
    package var isOutOfSpace: Bool { code == .full }
    package var refusal: String { description }
    package var isDamage: Bool { [.invalidRow, .missing, .otherRows].contains(code) }
    package var isMisfit: Bool { code == .tooLarge || code == .misfit }
}
