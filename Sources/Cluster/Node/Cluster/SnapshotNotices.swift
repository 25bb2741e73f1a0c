import Basics
import Records

/// The leader is making a snapshot for the receiver. The draft is an encoded `SnapshotOffer`.
struct SnapshotAnnouncement: PeerRequest {
    typealias Answer = Void
    static let kind: UInt8 = 13

    let group: GroupID
    let draft: [UInt8]

    func write(to writer: inout ByteWriter) { writer.write(draft) }
}

extension SnapshotAnnouncement {
    init(from reader: inout ByteReader, group: GroupID) throws {
        self.init(group: group, draft: try reader.byteArray())
    }
}

/// The snapshot that the leader offered could not be fetched.
struct SnapshotFailureNotice: PeerRequest {
    typealias Answer = PeerReceipt
    static let kind: UInt8 = 4

    let group: GroupID

    func write(to writer: inout ByteWriter) {}
}

extension SnapshotFailureNotice {
    init(from reader: inout ByteReader, group: GroupID) { self.init(group: group) }
}
