import Records

/// Maps row ids to the slots of a layer: a chained hash table.
///
/// A dictionary scatters ids that are used together, so that nearly every lookup is a cache miss. Here the chains of
/// consecutive ids are adjacent.
struct RowPlaces<ID: RecordID> {
    private struct Link {
        var id: ID
        /// The next slot of the chain; -1 at its end.
        var next: Int32
    }

    /// The first slot of each chain, that of its newest row; -1 if it is empty. The count is a power of two.
    private var heads: [Int32] = []
    /// By slot.
    private var links: [Link] = []
    private(set) var count = 0

    var isEmpty: Bool { count == 0 }

    /// The minimum, since each collision is a cache miss.
    private static var chainsForRow: Int { 4 }

    subscript(id: ID) -> Int? {
        guard count > 0 else { return nil }
        var place = Int(heads[chain(of: id)])
        while place >= 0 {
            if links[place].id == id { return place }
            place = Int(links[place].next)
        }
        return nil
    }

    /// - Parameters:
    ///   - id: an id that is not present.
    ///   - place: a freed slot, or the first that was never used.
    mutating func insert(_ id: ID, at place: Int) {
        makeChains(for: count + 1)
        let chain = self.chain(of: id)
        let link = Link(id: id, next: heads[chain])
        if place == links.count { links.append(link) } else { links[place] = link }
        heads[chain] = Int32(place)
        count += 1
    }

    /// Frees a slot that is in use.
    mutating func remove(at place: Int) {
        let chain = self.chain(of: links[place].id)
        let next = links[place].next
        var former = Int(heads[chain])
        if former == place {
            heads[chain] = next
        } else {
            while Int(links[former].next) != place { former = Int(links[former].next) }
            links[former].next = next
        }
        count -= 1
    }

    mutating func reserveCapacity(_ rows: Int) {
        links.reserveCapacity(rows)
        makeChains(for: rows)
    }

    @inline(__always)
    func prefetch(_ place: Int) { links.prefetch(place) }

    /// Runs of 1,024 numbers stay adjacent, and each starts at a hashed offset, so no stride of ids fills only a few
    /// chains.
    @inline(__always)
    private func chain(of id: ID) -> Int {
        let number = UInt64(truncatingIfNeeded: id.place)
        let product = (number >> 10).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        let begin = product.high ^ (product.low >> 32)
        return Int(truncatingIfNeeded: begin &+ number) & (heads.count - 1)
    }

    @inline(__always)
    private mutating func makeChains(for rows: Int) {
        if rows * Self.chainsForRow > heads.count { rehash(for: rows) }
    }

    private mutating func rehash(for rows: Int) {
        let former = heads
        var size = 16
        while size < rows * Self.chainsForRow { size *= 2 }
        heads = Array(repeating: -1, count: size)
        for head in former {
            var place = Int(head)
            while place >= 0 {
                let next = Int(links[place].next)
                let chain = self.chain(of: links[place].id)
                links[place].next = heads[chain]
                heads[chain] = Int32(place)
                place = next
            }
        }
    }
}
