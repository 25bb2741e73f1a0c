import Records
import SQLite

/// The rows of a table that differ from what is below, SQLite's or those that are being saved: new, changed or gone.
struct RowLayer<Element: Record> {
    /// A place for a row that may differ from the one below. The row itself lies apart: most looks are at this alone.
    struct Slot {
        var id: Element.ID
        /// Whether there is a row now: that in `rows`.
        fileprivate(set) var hasRow = false
        /// What the digest counts of it beyond the one below.
        var counted = ContentHash()
        /// Of the row, outside of it.
        var heldBytes = 0
        /// At which point the row was noted last, to be brought back.
        var notedAt: UInt64 = 0
        /// Which of `stored` is the row with this id below; -1 if there is none.
        fileprivate var storedPlace: Int32 = -1
        /// Whether `counted` is that of the row as it is now.
        var isCounted = false
        var isUsed = true

        /// Whether there is a row with this id below.
        var isStored: Bool { storedPlace >= 0 }
    }

    /// A row that differs, as it is below.
    struct StoredRow {
        var row: Element
        /// What the digest counts for it, once that was asked for.
        var sum: ContentHash?
    }

    var slots: [Slot] = []
    /// By place, as they are now.
    private(set) var rows: [Element?] = []
    /// Where the slot of a row is.
    private(set) var places = RowPlaces<Element.ID>()
    private var freePlaces: [Int] = []
    /// In the order in which they were taken from below.
    private var stored: [StoredRow] = []
    /// How many rows here are there below as well.
    private(set) var storedCount = 0
    /// Places that were changed since the digest was asked for.
    private var uncounted: [Int] = []
    private var difference = ContentHash()
    /// The order of the rows in each of the table's indexes.
    var orders: [OrderedPlaces] = []

    private static var few: Int { 1_000 }
    private static var placesAhead: Int { 4 }

    /// Memory for a slot, and for its place in dictionaries and indexes.
    static var slotBytes: Int { MemoryLayout<Slot>.stride + MemoryLayout<Element?>.stride + 192 }

    mutating func addSlot(_ id: Element.ID) -> Int {
        let place: Int
        if let free = freePlaces.popLast() {
            place = free
            slots[place] = Slot(id: id)
            // The next row comes soon, to a place that was given back long ago.
            if let next = freePlaces.last { prefetch(next) }
        } else {
            place = slots.count
            slots.append(Slot(id: id))
            rows.append(nil)
        }
        places.insert(id, at: place)
        uncounted.append(place)
        return place
    }

    /// A place is about to be used. Most rest in slow memory, and to wait for several at once costs as much as for one.
    @inline(__always)
    func prefetch(_ place: Int) {
        slots.prefetch(place)
        rows.prefetch(place)
        places.prefetch(place)
    }

    /// The same for whoever goes through a list of places, and has come to a position in it.
    @inline(__always)
    func prefetch(_ list: [Int], aheadOf position: Int) {
        if position + Self.placesAhead < list.count { prefetch(list[position + Self.placesAhead]) }
    }

    /// The row at a place as it is below, if there is one.
    @inline(__always)
    func storedRow(at place: Int) -> StoredRow? {
        let found = slots[place].storedPlace
        return found < 0 ? nil : stored[Int(found)]
    }

    /// Notes what is below a place.
    mutating func setStored(_ row: StoredRow?, at place: Int) {
        storedCount += (row == nil ? 0 : 1) - (slots[place].isStored ? 1 : 0)
        guard let row else {
            slots[place].storedPlace = -1
            return
        }
        slots[place].storedPlace = Int32(stored.count)
        stored.append(row)
    }

    /// Gives back a place that has no row and hides none below.
    ///
    /// - Returns: whether it was such a place.
    mutating func free(_ place: Int) -> Bool {
        guard slots[place].isUsed, !slots[place].hasRow, !slots[place].isStored else { return false }
        difference = difference - slots[place].counted
        slots[place].counted = ContentHash()
        slots[place].isUsed = false
        places.remove(at: place)
        freePlaces.append(place)
        return true
    }

    @inline(__always)
    mutating func put(_ row: Element, at place: Int) {
        rows[place] = row
        slots[place].hasRow = true
    }

    @inline(__always)
    mutating func clear(_ place: Int) {
        rows[place] = nil
        slots[place].hasRow = false
    }

    /// Changes a row where it is, or only looks at it: a record is many texts and lists, and each copy counts them all.
    @inline(__always)
    mutating func withRow(at place: Int, _ body: (inout Element?) -> Void) { body(&rows[place]) }

    /// Gives all rows away.
    mutating func take() -> RowLayer {
        var taken = RowLayer()
        taken.orders = Array(repeating: OrderedPlaces(), count: orders.count)
        // As many are likely to come again. Memory that nobody has written to yet is not taken from others.
        if slots.count > Self.few {
            taken.slots.reserveCapacity(slots.count)
            taken.rows.reserveCapacity(slots.count)
            taken.places.reserveCapacity(slots.count)
        }
        swap(&self, &taken)
        return taken
    }

    // MARK: Digest

    @inline(__always)
    mutating func noteChange(_ place: Int) {
        guard slots[place].isCounted else { return }
        slots[place].isCounted = false
        uncounted.append(place)
    }

    /// What the digest counts of the rows here beyond what is below. Looks only at what has changed since it was last
    /// asked for.
    mutating func count(_ layout: RowLayout) -> ContentHash {
        for position in uncounted.indices {
            prefetch(uncounted, aheadOf: position)
            let place = uncounted[position]
            if slots[place].isUsed, !slots[place].isCounted { count(place, layout) }
        }
        uncounted.removeAll(keepingCapacity: uncounted.count < 4_096)
        return difference
    }

    /// The same for rows that another thread looks at as well: nothing is noted.
    func counted(_ layout: RowLayout) -> ContentHash {
        guard !uncounted.isEmpty else { return difference }
        var copy = self
        return copy.count(layout)
    }

    /// What the digest counts for a row that nothing is below.
    mutating func sum(_ place: Int, _ layout: RowLayout) -> ContentHash {
        if !slots[place].isCounted { count(place, layout) }
        return slots[place].counted
    }

    private mutating func count(_ place: Int, _ layout: RowLayout) {
        var sum = ContentHash()
        if slots[place].hasRow {
            var summer = RecordHasher(layout, slots[place].id)
            rows[place]?.fields(&summer)
            sum = summer.finish()
        }
        if slots[place].isStored { sum = sum - storedSum(place, layout) }
        difference = difference + sum - slots[place].counted
        slots[place].counted = sum
        slots[place].isCounted = true
    }

    private mutating func storedSum(_ place: Int, _ layout: RowLayout) -> ContentHash {
        let found = Int(slots[place].storedPlace)
        if let known = stored[found].sum { return known }
        var summer = RecordHasher(layout, slots[place].id)
        stored[found].row.fields(&summer)
        let sum = summer.finish()
        stored[found].sum = sum
        return sum
    }
}
