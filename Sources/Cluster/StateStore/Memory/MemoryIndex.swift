import Records

/// An index of a table, or the order of its key, as rows in memory need it; and what is known of SQLite's.
struct MemoryIndex {
    /// Nil for the key's order.
    let index: Index?
    let order: IndexOrder
    /// Of the columns that come first, as far as they rise.
    var highest: [HighestValue] = []

    var isUnique: Bool { order.uniqueColumns != 0 }

    /// A row has come to memory.
    @inline(__always)
    mutating func note(_ values: [IndexValue?]) {
        for place in highest.indices { highest[place].note(values) }
    }

    /// SQLite is about to get what is in memory.
    mutating func freeze() { for place in highest.indices { highest[place].freeze() } }

    /// SQLite may have got anything.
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
    /// No row in SQLite has more.
    var stored: Int64
    /// No row that came to memory since the last save began has more.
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
    /// Only rows that come behind this value in the part behind the prefix.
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

    /// Where it begins, whatever its end.
    var begin: Self {
        var begin = self
        begin.limit = 0
        begin.through = nil
        begin.shape.hasThrough = false
        return begin
    }

    /// What it asks for behind one of its rows: first those with the same value in the open part.
    ///
    /// - Parameter hasKeyLeft: whether rows with the same values in all parts come in the order of something else.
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

/// The last of the rows at the beginning of a scan that are in memory, and that it passes over in SQLite.
struct SkippedPlace<Element: Record> {
    var id: Element.ID
    /// What it has in the part that the scan leaves open, if there is one.
    var value: Int64?
}

/// What SQLite answered to a scan.
struct KnownScan<Element: Record> {
    var rows: [Element] = []
    /// Whether there are no more.
    var isComplete = false

    /// Whether these are the first rows still, and as many as are wanted.
    ///
    /// - Parameter isHere: whether a row is in memory, and may no longer be as SQLite has it.
    func isEnough(for limit: Int, besides isHere: (Element.ID) -> Bool) -> Bool {
        isComplete || rows.count >= limit && !rows.contains { isHere($0.id) }
    }
}
