import Basics
package import Records
package import StateMachine

/// The bucket that has the chunks of all blobs with a `place`. It is one row.
package struct ObjectStoreRecord: Record, Hashable, Sendable {
    package static let table = Table(number: 177, name: "object_store", key: ["id"], since: 3)
    package static let blank = Self(storeID: "", location: "")

    package var id = Key(1)
    /// Also in a file of the bucket, so that a copy under another name is recognised and a wrong bucket is not.
    package var storeID: String
    package var location: String

    package init(storeID: String, location: String) { (self.storeID, self.location) = (storeID, location) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.field("storeId", &storeID)
        try visitor.field("location", &location)
    }

    /// Why a node cannot use this location.
    package func mismatch(with other: String) -> String {
        "'\(other)' is not the store that has the cluster's objects, which was last used as '\(location)' and has the "
            + "id \(storeID) in its file 'store-id'. Give all nodes the same --object-store and endpoint"
    }

    /// Makes this the cluster's store, unless another one is in use.
    func adopt(in transaction: Transaction) throws {
        let state = transaction.state
        let known = try state.rows(Self.self).get(id)
        if let known, known.storeID != storeID {
            guard try state.rows(BlobRecord.self).scan(BlobRecord.byPlace, limit: 1).isEmpty,
                try state.rows(UploadRecord.self).scan(limit: .max).allSatisfy({ $0.place == nil })
            else { throw Rejection(.invalidState, known.mismatch(with: location)) }
        }
        if known != self { try transaction.emit(ObjectStoreSaved(self)) }
    }
}

extension View {
    /// For nodes alone.
    package static let objectStore = View(
        "objectStore",
        "object store",
        of: ObjectStoreRecord.table,
        [ViewField("id", .key), ViewField("storeId", .string), ViewField("location", .string)],
        isAllInFirstGroup: true
    )
}

struct ObjectStoreSaved: ReplacesRow {
    static let number: UInt64 = 1_724
    var row: ObjectStoreRecord
    init(_ row: ObjectStoreRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(ObjectStoreRecord.self).put(row) }
}
