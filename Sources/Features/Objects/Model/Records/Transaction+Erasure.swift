import Basics
import Records
package import StateMachine

/// The version before an erased one is the latest again.
struct ObjectReinstated: EventKind, FieldCoded {
    static let number: UInt64 = 1_715
    static let since: FeatureLevel = 6
    static let blank = Self(key: Key(0))
    var key: Key

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
    }

    func apply(to state: any GroupState) throws {
        guard let row = try state.rows(ObjectRecord.self).get(key) else { return }
        try state.rows(ObjectRecord.self).update(key) { $0.isLatest = true }
        try state.rows(CollectionRecord.self).update(row.collectionKey) { $0.objectCount += 1 }
    }
}

extension Transaction {
    /// Removes the version with this key and no other, because a restore repeats this on an earlier state, in which
    /// another may be the latest.
    ///
    /// - Returns: whether there was one.
    package func eraseVersion(_ key: Key) throws -> Bool {
        guard let row = try state.rows(ObjectRecord.self).get(key) else { return false }
        try remove(row)
        guard row.isLatest else { return true }
        if let earlier = try state.latest(row.name), earlier.version > 0 {
            let indexes = try collection(for: row.name).indexes
            try emit(ObjectReinstated(key: earlier.key))
            try emit(ObjectIndexed(key: earlier.key, terms: IndexTerm.all(of: earlier.value, indexes)))
        } else {
            try removeObject(row.name)
        }
        return true
    }
}
