import Basics
import ClusterTransport
import Gateway
import RaftCore
import Records
import ReplicaCore
import StateMachine
import Synchronization
import System

/// Keeps this node's view of itself in step with the cluster's list of members: enters its address there after a move,
/// and finds out that it was removed, which Raft tells nobody.
struct MemberUpkeep: Sendable {
    let address: NodeAddress
    let groups: NodeGroups
    let link: ClusterLink
    let logger: Logger

    /// Until the task is cancelled.
    func run() async {
        await every(.seconds(1), sleepsFirst: true) {
            let isLeader = groups.cluster.view.withLock { $0.isLeader }
            if isLeader || groups.cluster.lag.silence ?? .max <= ReplicaLag.silenceLimit {
                note(remover: nil)
                await announceAddress()
            } else {
                await askForMembership()
            }
        }
    }

    private func announceAddress() async {
        guard let listed = groups.membership.address(of: link.node), listed != address.description else { return }
        let change = MemberChange.setAddress(link.node, address: address.description)
        guard await groups.cluster.requests.ask(.changeMembers(change), timeout: .seconds(10)) == .done else { return }
        logger.notice("the cluster has this node's new address", metadata: ["address": "\(address)"])
    }

    private func askForMembership() async {
        for peer in link.reach.connected.sorted() {
            let answer = try? await link.ask(MembershipRequest(), of: peer, timeout: .seconds(3))
            guard let members = answer?.configuration.allMembers, !members.isEmpty
            else { continue }
            return note(remover: members.contains(link.node) ? nil : peer)
        }
    }

    /// - Parameter remover: the peer that has said that this node is no member.
    private func note(remover: NodeID?) {
        let reason =
            "node \(link.node) was removed from the cluster, so it serves nothing. Stop it. To use this machine again, "
            + "move its data folder aside, and let it join under a new node id"
        guard link.conflict.setRemoval(remover == nil ? nil : reason), let remover else { return }
        logger.critical("\(reason)", metadata: ["node": "\(remover)"])
    }

    /// Responds only with a quorum, so that a peer which is behind calls no new member removed.
    static func confirmedMembership(of groups: NodeGroups) async throws -> Membership {
        guard await groups.cluster.requests.passReadBarrier(timeout: .seconds(2)) else { throw PeerHandler.Refusal() }
        return groups.membership
    }
}

/// The sender has no leader, and asks whether it is still a member.
struct MembershipRequest: EmptyPeerRequest {
    static let kind: UInt8 = 110

    func write(answer: Membership, to writer: inout ByteWriter) { writer.append(contentsOf: answer.encoded()) }

    func answer(from reader: inout ByteReader) throws -> Membership { try Membership(decoding: reader.rest()) }
}
