package import Identifiers

/// The nodes that are to have every chunk: the members of the group that has the objects.
package struct ChunkHolders: Hashable, Sendable {
    /// One set of voters, or two while the group changes from one to the other.
    private let electorates: [[NodeID]]
    /// Those without a vote too, in the order of their numbers.
    package let all: [NodeID]

    package init(voters: [NodeID], outgoing: [NodeID] = [], learners: [NodeID] = []) {
        electorates = outgoing.isEmpty ? [voters] : [voters, outgoing]
        all = Set(voters + outgoing + learners).sorted()
    }

    /// Whether a chunk on these nodes outlives whatever a committed entry of the group outlives.
    package func isQuorum(_ nodes: Set<NodeID>) -> Bool {
        electorates.allSatisfy { voters in voters.count(where: nodes.contains) > voters.count / 2 }
    }

    /// Whom to ask for a chunk: holders first, and not always the same one; then the others, who may not have handed
    /// it over yet.
    package func sources(of chunk: ChunkName, among connected: Set<NodeID>) -> [NodeID] {
        let holders = all.filter(connected.contains)
        let start = Int(chunk.description.utf8.last ?? 0) % max(1, holders.count)
        return holders[start...] + holders[..<start] + connected.subtracting(all).sorted()
    }
}

/// What a node has to do so that it has the chunks that it should, and no others.
package struct ChunkSurvey: Sendable {
    /// Those of objects that are there.
    package private(set) var needed: Set<ChunkName> = []
    /// Those of deleted objects, which stay where they are for a while.
    private var lingering: Set<ChunkName> = []

    package init() {}

    package mutating func add(_ blob: BlobRecord) {
        let names = ChunkName.list(blob.chunks)
        if blob.expiresAt == nil { needed.formUnion(names) } else { lingering.formUnion(names) }
    }

    /// What a holder has to fetch.
    package func missing(from sound: Set<ChunkName>) -> [ChunkName] { needed.subtracting(sound).sorted() }

    /// What may go unless it is pinned.
    package func garbage(among present: Set<ChunkName>) -> [ChunkName] {
        present.subtracting(needed).subtracting(lingering).sorted()
    }
}
