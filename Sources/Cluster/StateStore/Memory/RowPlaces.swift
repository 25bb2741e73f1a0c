import Records

/// Where the rows of a layer are, by their ids: a hash table with chains.
///
/// A dictionary scatters ids that are used together, so that nearly every look waits for slow memory. Here ids that
/// follow each other have their chains side by side.
struct RowPlaces<ID: RecordID> {
    private struct Link {
        var id: ID
        /// The next place of the chain; -1 at its end.
        var next: Int32
    }

    /// The first place of each chain, that of its newest row; -1 for an empty one. Their number is a power of two.
    private var heads: [Int32] = []
    /// By place.
    private var links: [Link] = []
    private(set) var count = 0

    var isEmpty: Bool { count == 0 }

    /// At least. To pass another row on the way is to wait for memory.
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
    ///   - id: one that is not here.
    ///   - place: one that was given back, or the first that was never used.
    mutating func insert(_ id: ID, at place: Int) {
        makeChains(for: count + 1)
        let chain = self.chain(of: id)
        let link = Link(id: id, next: heads[chain])
        if place == links.count { links.append(link) } else { links[place] = link }
        heads[chain] = Int32(place)
        count += 1
    }

    /// Gives back a place that is in use.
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

    /// A place is about to be used.
    @inline(__always)
    func prefetch(_ place: Int) { links.prefetch(place) }

    /// Runs of 1,024 numbers stay together, and each begins anywhere: no step between ids fills a few chains alone.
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
