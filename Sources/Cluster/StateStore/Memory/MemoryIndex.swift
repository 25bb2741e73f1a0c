import Records

/// An index or the key order for rows in memory, and what is known about SQLite's copy of it.
struct MemoryIndex {
    /// Nil for the key's order.
    let index: Index?
    let order: IndexOrder
    /// One for each leading column with increasing values.
    var highest: [HighestValue] = []

    var isUnique: Bool { order.uniqueColumns != 0 }

    /// Records a row that was added to memory.
    @inline(__always)
    mutating func note(_ values: [IndexValue?]) {
        for place in highest.indices { highest[place].note(values) }
    }

    /// Called when the rows in memory are about to be saved.
    mutating func freeze() { for place in highest.indices { highest[place].freeze() } }

    /// Forgets the bounds, after SQLite's content may have changed arbitrarily.
    mutating func forget() { highest = [] }

    /// Whether SQLite can have a row with these values in the first columns.
    func mayHaveStored(_ prefix: [IndexValue]) -> Bool {
        for (value, highest) in zip(prefix, highest) {
            if case .integer(let number) = value, number > highest.stored { return false }
        }
        return true
    }
}

/// The highest value of a column.
struct HighestValue {
    let column: Int
    /// An upper bound for the rows in SQLite.
    var stored: Int64
    /// An upper bound for the rows added to memory since the last save started.
    private var here = Int64.min

    init(column: Int, stored: Int64) {
        self.column = column
        self.stored = stored
    }

    @inline(__always)
    mutating func note(_ values: [IndexValue?]) {
        if case .integer(let value) = values[column], value > here { here = value }
    }

    mutating func freeze() {
        stored = max(stored, here)
        here = .min
    }
}

/// What a scan asks of SQLite.
struct ScanRequest<Element: Record>: Hashable {
    var shape: ScanShape
    var prefix: [IndexValue]
    var after: Element.ID?
    /// Only rows beyond this value in the part after the prefix.
    var beyond: Int64?
    var through: Int64?
    var limit: Int

    init(_ scan: Scan<Element>, _ shape: ScanShape) {
        self.shape = shape
        self.prefix = scan.prefix
        self.after = scan.after
        self.through = scan.through
        self.limit = scan.limit
    }

    /// The same request without its end and limit.
    var begin: Self {
        var begin = self
        begin.limit = 0
        begin.through = nil
        begin.shape.hasThrough = false
        return begin
    }

    /// The requests that continue after one of its rows: first for the rows with the same value in the open part.
    ///
    /// - Parameter hasKeyLeft: whether further columns order the rows that are equal in all parts.
    func rest(behind place: SkippedPlace<Element>, hasKeyLeft: Bool) -> [Self] {
        if let value = place.value, let through, value > through { return [] }
        var near = self
        near.after = place.id
        near.shape.hasAfter = true
        guard let value = place.value else { return hasKeyLeft ? [near] : [] }
        near.prefix.append(.integer(value))
        near.shape.prefix += 1
        near.through = nil
        near.shape.hasThrough = false
        var far = self
        far.beyond = value
        far.shape.hasBeyond = true
        return hasKeyLeft ? [near, far] : [far]
    }
}

/// The last of a scan's leading rows that are in memory, and that it therefore skips in SQLite.
struct SkippedPlace<Element: Record> {
    var id: Element.ID
    /// Its value in the part that the scan leaves open, if any.
    var value: Int64?
}

/// SQLite's cached result for a scan.
struct KnownScan<Element: Record> {
    var rows: [Element] = []
    /// Whether there are no more.
    var isComplete = false

    /// Whether the cached rows are still the first ones, and there are enough.
    ///
    /// - Parameter isHere: whether a row is in memory, and may therefore differ from SQLite's.
    func isEnough(for limit: Int, besides isHere: (Element.ID) -> Bool) -> Bool {
        isComplete || rows.count >= limit && !rows.contains { isHere($0.id) }
    }
}
