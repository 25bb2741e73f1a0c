import Records

/// A direct-mapped cache of recently used rows, as SQLite has them. A command reads the same rows repeatedly.
struct RowCache<Element: Record> {
    private static var mostBits: Int { 12 }
    static var places: Int { 1 << self.mostBits }
    /// Longer rows are not cached, so that the texts of a table's cached rows take eight megabytes at most.
    static var longestRow: Int { 2_048 }

    private var rows: [Element?] = []
    /// The ids of the cached rows, stored separately so that a miss does not touch the rows.
    private var ids: [Element.ID?] = []
    /// The base-2 logarithm of the number of slots. It starts small, since most tables of most groups have few rows.
    private var bits = 0
    /// The number of rows added since the cache last grew.
    private var arrivals = 0

    subscript(id: Element.ID) -> Element? {
        guard let place = known(id) else { return nil }
        return rows[place]
    }

    /// The slot of a row, if it is cached.
    private func known(_ id: Element.ID) -> Int? {
        guard !ids.isEmpty else { return nil }
        let place = self.place(id)
        return ids[place] == id ? place : nil
    }

    /// Caches a row that SQLite has.
    ///
    /// - Parameter bytes: of its texts and blobs.
    mutating func keep(_ row: Element, bytes: Int) {
        guard bytes <= Self.longestRow else { return forget(row.id) }
        if bits < Self.mostBits, arrivals >= rows.count / 2 { grow() }
        arrivals += 1
        put(row)
    }

    @inline(__always)
    private mutating func put(_ row: Element) {
        let id = row.id
        let place = self.place(id)
        ids[place] = id
        rows[place] = row
    }

    private mutating func grow() {
        let former = rows
        (bits, arrivals) = (bits + 4, 0)
        rows = Array(repeating: nil, count: 1 << bits)
        ids = Array(repeating: nil, count: 1 << bits)
        for case let row? in former { put(row) }
    }

    /// Evicts a row that was changed or deleted.
    mutating func forget(_ id: Element.ID) {
        guard let place = known(id) else { return }
        ids[place] = nil
        rows[place] = nil
    }

    /// The same for many.
    mutating func forget(where isGone: (Element.ID) -> Bool) {
        for place in ids.indices {
            guard let id = ids[place], isGone(id) else { continue }
            ids[place] = nil
            rows[place] = nil
        }
    }

    mutating func forgetAll() { self = RowCache() }

    /// A multiplicative hash, because keys used together are close, and those of one table are about every tenth.
    private func place(_ id: Element.ID) -> Int {
        Int(truncatingIfNeeded: (UInt64(truncatingIfNeeded: id.place) &* 0x9E37_79B9_7F4A_7C15) >> (64 - bits))
    }
}
