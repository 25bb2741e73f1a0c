package import Basics

/// The nodes that must store every chunk: the members of the group that has the objects.
package struct ChunkHolders: Hashable, Sendable {
    /// One set of voters, or two while the group changes from one to the other.
    private let electorates: [[NodeID]]
    /// Including learners, in the order of their ids.
    package let all: [NodeID]

    package init(voters: [NodeID], outgoing: [NodeID] = [], learners: [NodeID] = []) {
        electorates = outgoing.isEmpty ? [voters] : [voters, outgoing]
        all = Set(voters + outgoing + learners).sorted()
    }

    /// Whether a chunk on these nodes is as durable as a committed entry of the group.
    package func isQuorum(_ nodes: Set<NodeID>) -> Bool {
        electorates.allSatisfy { voters in voters.count(where: nodes.contains) > voters.count / 2 }
    }

    /// The nodes to ask for a chunk: first the holders, in a varying order; then the others, which may not have handed
    /// it over yet.
    package func sources(of chunk: ChunkName, among connected: Set<NodeID>) -> [NodeID] {
        let holders = all.filter(connected.contains)
        let start = Int(chunk.description.utf8.last ?? 0) % max(1, holders.count)
        return holders[start...] + holders[..<start] + connected.subtracting(all).sorted()
    }
}

/// What a node has to do so that it has the chunks that it should, and no others.
package struct ChunkSurvey: Sendable {
    /// The chunks of existing objects.
    package private(set) var needed: Set<ChunkName> = []
    /// The chunks of deleted objects, which are kept for a while.
    private var lingering: Set<ChunkName> = []

    package init() {}

    package mutating func add(_ blob: BlobRecord) {
        let names = blob.localChunks
        if blob.expiresAt == nil { needed.formUnion(names) } else { lingering.formUnion(names) }
    }

    /// The chunks that a holder must fetch.
    package func missing(from sound: Set<ChunkName>) -> [ChunkName] { needed.subtracting(sound).sorted() }

    /// The chunks that may be deleted unless they are pinned.
    package func garbage(among present: Set<ChunkName>) -> [ChunkName] {
        present.subtracting(needed).subtracting(lingering).sorted()
    }
}
