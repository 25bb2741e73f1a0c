import Basics
import Records
import ReplicaCore
import StateMachine

/// The answer to a notice that has no result. It has the form of the outcome `done`, which no sender reads.
struct PeerReceipt: BinaryCodable {
    static var shape: [FieldShape]? { nil }

    init() {}
    init(from reader: inout ByteReader) {}

    func write(to writer: inout ByteWriter) { writer.append(contentsOf: ForwardedAnswer.encode(.done)) }
}

extension PeerHandler {
    /// Like `atOnce`, for a notice that is answered with a receipt.
    static func acknowledging<Notice: PeerRequest>(
        _ type: Notice.Type,
        take: @escaping @Sendable (Notice, NodeID) -> Void
    ) -> PeerHandler where Notice.Answer == PeerReceipt {
        atOnce(type) { notice, peer in
            take(notice, peer)
            return PeerReceipt()
        }
    }
}
