import Alarms
import AlarmsFeature
import Basics
import Gateway
import Node
import Records
import Synchronization

/// Before a node injects a fault, it tells all members. Their answers show that they work at this moment and have no
/// fault of their own, and each marks the node's alarm as a drill, whichever of them leads afterwards.
final class FaultNotices: Sendable {
    /// How long a node may take to start after its fault, before its absence is a real alarm.
    private static let graceSeconds: Int64 = 30

    /// The sender will be away for so long; 0 takes that back. The answer is an objection, or empty.
    struct Notice: PeerRequest {
        typealias Answer = String
        static let kind: UInt8 = 150
        let seconds: Int64

        init(seconds: Int64) { self.seconds = seconds }
        init(from reader: inout ByteReader, group: GroupID) throws { seconds = try reader.int64() }
        func write(to writer: inout ByteWriter) { writer.write(seconds) }
    }

    private let node: NodeContext
    /// Set while the node serves clients.
    private let neighbours = Mutex<(health: any HealthGateway, status: NodeStatus)?>(nil)
    private let hasFault = Atomic(false)
    /// The latest restart, and the nodes that have announced their turn in it.
    private let turns = Mutex<(key: String, nodes: Set<NodeID>)>(("", []))

    init(_ node: NodeContext) { self.node = node }

    func attach(health: any HealthGateway, status: NodeStatus) { neighbours.withLock { $0 = (health, status) } }
    func stop() { neighbours.withLock { $0 = nil } }

    var peerHandler: PeerHandler {
        PeerHandler(Notice.self) { [self] notice, peer in
            let seconds = notice.seconds == 0 ? 0 : notice.seconds + Self.graceSeconds
            neighbours.withLock { $0?.health }?.markAsDrill(peer, for: .seconds(seconds))
            turns.withLock { _ = $0.nodes.insert(peer) }
        } answer: { [self] _, _ in
            await trouble
        }
    }

    /// Why others cannot count on this node; empty if they can.
    var trouble: String {
        get async {
            if hasFault.load(ordering: .sequentiallyConsistent) { return "it is about to stop" }
            guard let status = neighbours.withLock({ $0?.status }) else { return "it is starting or stopping" }
            // A lasting hold outlasts a restart, and does not keep a node from voting.
            let hold = node.hold.standing
            if hold?.isBrief == true { return "it is held" }
            if let reason = await status.notReadyReason(), reason != hold?.reason { return reason }
            return await status.doubt() ?? ""
        }
    }

    func note(restart key: String) { turns.withLock { if $0.key != key { $0 = (key, []) } } }

    /// The members that a restart does without: they have no vote, and it has not stopped them itself.
    func leftOut(ofRestart key: String?) -> Set<NodeID> {
        let absent = neighbours.withLock { $0?.health }?.picture.absentLearners ?? []
        return absent.subtracting(turns.withLock { $0.key == key ? $0.nodes : [] })
    }

    /// No time is announced, because the node's absence is no drill.
    func reserveForRestart(acceptsPause: Bool) async -> String? {
        await reserve(seconds: 0, acceptsPause: acceptsPause, without: leftOut(ofRestart: turns.withLock { $0.key }))
    }

    /// Makes this node the only one with a fault, until `release`.
    ///
    /// - Parameter seconds: for how long its absence is a drill.
    /// - Returns: why the cluster cannot do without it now; nil if it can.
    func reserve(seconds: Int64, acceptsPause: Bool = false, without absent: Set<NodeID> = []) async -> String? {
        guard acceptsPause || neighbours.withLock({ $0?.health })?.picture.isObserverDispensable == true else {
            return "Without node \(node.node), a group would have no majority"
        }
        guard !hasFault.exchange(true, ordering: .sequentiallyConsistent) else {
            return "Node \(node.node) has a fault already"
        }
        guard let objection = await announce(seconds: seconds, without: absent) else { return nil }
        await release(isUnused: true)
        return objection
    }

    func release(isUnused: Bool) async {
        if isUnused { _ = await announce(seconds: 0) }
        hasFault.store(false, ordering: .sequentiallyConsistent)
    }

    /// - Returns: the first objection.
    func announce(seconds: Int64, without absent: Set<NodeID> = []) async -> String? {
        var objections: [String] = []
        for member in node.members.sorted() where member != node.node && !absent.contains(member) {
            let answer = try? await node.ask(Notice(seconds: seconds), of: member, timeout: .seconds(3))
            if answer != "" { objections.append("Node \(member) is not ready: \(answer ?? "no answer")") }
        }
        return objections.first
    }
}
