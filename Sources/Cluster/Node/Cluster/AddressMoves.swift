import Basics
import Gateway
import Glibc
import ReplicaCore

/// The file `moved`: new addresses of other members, as an operator has given them. Without them, nodes that have all
/// moved could not meet to change the replicated addresses.
///
/// A move counts until the replicated address changes, so a typing error ends when the member enters its own address.
struct AddressMoves: Hashable, Sendable {
    private struct Move: Hashable {
        var old: NodeAddress
        var new: NodeAddress
    }

    private static let fileName = "moved"
    private var moves: [UInt64: Move] = [:]

    /// Skips invalid lines: those members are dialled at their old addresses.
    init(in folder: String) {
        let bytes = try? DataFolder.readFile("\(folder)/\(Self.fileName)", limit: 64 << 10)
        for line in String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count == 3, let node = UInt64(words[0]), let old = NodeAddress(words[1]),
                let new = NodeAddress(words[2])
            else { continue }
            moves[node] = Move(old: old, new: new)
        }
    }

    /// Where to dial a member that is listed at an address.
    func address(of member: ClusterMember) -> NodeAddress {
        moves[member.node].flatMap { $0.old == member.address ? $0.new : nil } ?? member.address
    }

    mutating func move(_ member: ClusterMember, to address: NodeAddress) {
        moves[member.node] = address == member.address ? nil : Move(old: member.address, new: address)
    }

    /// Forgets the moves that the cluster has recorded or overtaken.
    ///
    /// - Returns: whether there were any.
    mutating func forget(settledIn membership: Membership) -> Bool {
        let count = moves.count
        moves = moves.filter { membership.address(of: NodeID($0.key)) == $0.value.old.description }
        return moves.count < count
    }

    func keep(in folder: String) throws {
        guard !moves.isEmpty else {
            unlink("\(folder)/\(Self.fileName)")
            return
        }
        let lines = moves.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value.old) \($0.value.new)\n" }
        try DataFolder.writeDurably(lines.joined(), to: Self.fileName, in: folder)
    }
}
