import Basics
import Node
import Records
import ReplicaCore
import StateMachine
import Subscriptions
import Synchronization

/// Asks the node that delivers to a webhook to give up an event. Only that node knows which events are failing.
struct SkipRequest: PeerRequest {
    /// The id of the event that was given up.
    typealias Answer = String?
    static let kind: UInt8 = 211

    let subscription: Key
    /// Nil for the oldest one.
    let eventID: String?

    func write(to writer: inout ByteWriter) {
        writer.write(subscription.rawValue)
        writer.write(eventID)
    }

    func write(answer: Answer, to writer: inout ByteWriter) { writer.append(contentsOf: (answer ?? "").utf8) }

    func answer(from reader: inout ByteReader) throws -> Answer {
        reader.isAtEnd ? nil : String(decoding: try reader.rest(), as: UTF8.self)
    }
}

extension SkipRequest {
    init(from reader: inout ByteReader, group: GroupID) throws {
        self.init(subscription: try reader.key(), eventID: try reader.optionalString())
    }
}

/// The webhooks that this node delivers to.
final class RunningWebhooks: Sendable {
    private let deliveries = Mutex<[Key: WebhookDelivery]>([:])

    func add(_ delivery: WebhookDelivery, for key: Key) { deliveries.withLock { $0[key] = delivery } }
    func remove(_ delivery: WebhookDelivery, for key: Key) {
        deliveries.withLock { if $0[key] === delivery { $0[key] = nil } }
    }

    /// - Returns: the id of the event that is now a dead letter, on whichever node delivers it.
    func skip(_ request: SkipRequest, on node: NodeContext) async -> String? {
        if let id = await skipHere(request) { return id }
        guard let runner = node.groups[EventSubscriptions.home] else { return nil }
        // A replica knows its leader. Reports tell the other nodes where the group is.
        let leader = runner.isElsewhere ? nil : runner.view.withLock { $0.leader }
        for peer in leader.map({ [$0] }) ?? node.peers(having: runner) where peer != node.node {
            if let id: String = try? await node.link?.ask(request, of: peer, timeout: .seconds(10)) { return id }
        }
        return nil
    }

    private func skipHere(_ request: SkipRequest) async -> String? {
        await deliveries.withLock { $0[request.subscription] }?.skip(eventID: request.eventID)
    }

    var peerHandler: PeerHandler { PeerHandler(SkipRequest.self) { [self] request, _ in await skipHere(request) } }
}
