package import Basics
package import Records
package import StateMachine

extension UploadRecord {
    static let over = Rejection(
        .invalidState,
        "The upload has expired, because its node was out of contact for too long. Send the object again"
    )
}

/// A node is about to store chunks. The result is the key of the upload.
package struct BeginUpload: CommandKind, FieldCoded {
    package static let number: UInt16 = 204
    package static let name = "BEGIN_UPLOAD"
    package static let blank = Self()

    /// See `BlobRecord.place`.
    package private(set) var place: String?
    private var storeID: String?
    private var location: String?

    /// To the nodes.
    package init() {}

    package init(to store: ObjectStoreRecord, place: String) {
        (self.place, storeID, location) = (place, store.storeID, store.location)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("place", &place, since: 3)
        try visitor.field("storeId", &storeID, since: 3)
        try visitor.field("location", &location, since: 3)
    }

    package var group: GroupID { ObjectUpkeep.home }
    package var culprit: Culprit { .command(.command, name: "the beginning of an upload") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        if let storeID, let location {
            try ObjectStoreRecord(storeID: storeID, location: location).adopt(in: transaction)
        }
        let row = UploadRecord(key: transaction.newKey(), expiresAt: transaction.now + UploadRecord.lease, place: place)
        try transaction.emit(UploadSaved(row))
        return .made(key: row.key, tenantID: tenantID)
    }
}

/// Renews an upload's lease. An upload that has ended cannot be renewed, because its chunks may be gone.
package struct RenewUpload: CommandKind, FieldCoded {
    package static let number: UInt16 = 205
    package static let name = "RENEW_UPLOAD"
    package static let blank = Self(Key(0))

    private var key: Key

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("uploadKey", &key)
    }

    package var group: GroupID { ObjectUpkeep.home }
    package var culprit: Culprit { .command(.command, name: "the renewal of an upload") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard var row = try transaction.state.rows(UploadRecord.self).get(key) else { throw UploadRecord.over }
        row.expiresAt = transaction.now + UploadRecord.lease
        try transaction.emit(UploadSaved(row))
        return .done
    }
}

/// Ends an upload. Nothing more of it can be committed.
package struct EndUpload: CommandKind, FieldCoded {
    package static let number: UInt16 = 206
    package static let name = "END_UPLOAD"
    package static let blank = Self(Key(0))

    private var key: Key

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("uploadKey", &key)
    }

    package var group: GroupID { ObjectUpkeep.home }
    package var culprit: Culprit { .command(.command, name: "the end of an upload") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        if try transaction.state.rows(UploadRecord.self).get(key) != nil { try transaction.emit(UploadEnded(key)) }
        return .done
    }
}
