import Records

/// Rows that were read or written lately, as SQLite has them: a command asks for the same again and again. One for each
/// place that a key can have.
struct RowCache<Element: Record> {
    private static var mostBits: Int { 12 }
    static var places: Int { 1 << self.mostBits }
    /// Longer rows are read when they are needed, so that the texts of a table's rows take eight megabytes at most.
    static var longestRow: Int { 2_048 }

    private var rows: [Element?] = []
    /// The ids of the rows that are here, apart from them: most of the rows rest in slow memory.
    private var ids: [Element.ID?] = []
    /// There are two to this power of places. They begin few: most tables of most groups have hardly any rows.
    private var bits = 0
    /// How many rows have come since the places became more.
    private var arrivals = 0

    subscript(id: Element.ID) -> Element? {
        guard let place = known(id) else { return nil }
        return rows[place]
    }

    /// Where a row is, if it is here.
    private func known(_ id: Element.ID) -> Int? {
        guard !ids.isEmpty else { return nil }
        let place = self.place(id)
        return ids[place] == id ? place : nil
    }

    /// Notes a row that SQLite has.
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

    /// The row is there no longer, or another one.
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

    /// Keys that are used together lie close together, and those of one table are every tenth or so.
    private func place(_ id: Element.ID) -> Int {
        Int(truncatingIfNeeded: (UInt64(truncatingIfNeeded: id.place) &* 0x9E37_79B9_7F4A_7C15) >> (64 - bits))
    }
}
