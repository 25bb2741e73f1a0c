import Basics
import Records
import ReplicaCore
import StateMachine

/// The caller of a forwarded request has left.
struct DismissalNotice: PeerRequest {
    typealias Answer = PeerReceipt
    static let kind: UInt8 = 12

    let group: GroupID
    let id: RequestID

    func write(to writer: inout ByteWriter) { id.write(to: &writer) }
}

extension DismissalNotice {
    init(from reader: inout ByteReader, group: GroupID) throws {
        self.init(group: group, id: try RequestID(from: &reader))
    }
}

/// Wakes a sleeping group.
struct WakeNotice: PeerRequest {
    typealias Answer = Void
    static let kind: UInt8 = 188

    let group: GroupID

    func write(to writer: inout ByteWriter) {}
}

extension WakeNotice {
    init(from reader: inout ByteReader, group: GroupID) { self.init(group: group) }
}
