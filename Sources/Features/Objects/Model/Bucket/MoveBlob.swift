package import Basics
package import Records
package import StateMachine

/// Points a blob to the copy of its chunks that an upload has stored: in the bucket, or on the nodes.
package struct MoveBlob: CommandKind, FieldCoded {
    package static let number: UInt16 = 1_707
    package static let name = "MOVE_BLOB"
    package static let blank = Self(Key(0), to: Key(0))

    private var key: Key
    private var upload: Key

    package init(_ key: Key, to upload: Key) { (self.key, self.upload) = (key, upload) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
        try visitor.field("uploadKey", &upload)
    }

    package var group: GroupID { ObjectUpkeep.home }
    package var culprit: Culprit { .command(.command, name: "the move of an object's content") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard let upload = try transaction.state.rows(UploadRecord.self).get(upload) else { throw UploadRecord.over }
        guard let blob = try transaction.state.rows(BlobRecord.self).get(key), blob.expiresAt == nil,
            (blob.place == nil) != (upload.place == nil)
        else { throw Rejection(.notFound, "The object has been deleted or moved meanwhile") }
        // Keeps the nodes' chunks for downloads in progress. Its new key also makes a backup's archive copy them, which
        // a restore to the other side of this move needs.
        let shadow = BlobRecord(key: transaction.newKey(), grace: blob.grace, chunks: blob.chunks)
        try transaction.emit(BlobStored(shadow))
        try transaction.emit(BlobDiscarded(key: shadow.key, until: transaction.now + blob.grace))
        try transaction.emit(BlobMoved(key: key, place: upload.place))
        return .done
    }
}

struct BlobMoved: EventKind, FieldCoded {
    static let number: UInt64 = 1_723
    static let blank = Self(key: Key(0))
    var key: Key
    var place: String?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
        try visitor.field("place", &place)
    }

    func apply(to state: any GroupState) throws { try state.rows(BlobRecord.self).update(key) { $0.place = place } }
}
