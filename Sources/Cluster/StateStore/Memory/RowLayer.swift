import Records
import SQLite

/// The new, changed and deleted rows of a table, relative to the layer below: SQLite, or the rows being saved.
struct RowLayer<Element: Record> {
    /// The metadata of a row that may differ from the one below. The row is stored separately, since most accesses need
    /// only this.
    struct Slot {
        var id: Element.ID
        /// Whether `rows` has a row here; false for a deletion.
        fileprivate(set) var hasRow = false
        /// Its contribution to the digest, relative to the row below.
        var counted = ContentHash()
        /// The row's heap allocations, in bytes.
        var heldBytes = 0
        /// The rollback point of the row's last undo record.
        var notedAt: UInt64 = 0
        /// The position in `stored` of the row below; -1 if there is none.
        fileprivate var storedPlace: Int32 = -1
        /// Whether `counted` is up to date.
        var isCounted = false
        var isUsed = true

        /// Whether there is a row with this id below.
        var isStored: Bool { storedPlace >= 0 }
    }

    /// A changed row as it is in the layer below.
    struct StoredRow {
        var row: Element
        /// Its contribution to the digest, computed on demand.
        var sum: ContentHash?
    }

    var slots: [Slot] = []
    /// The current rows, by slot.
    private(set) var rows: [Element?] = []
    /// The slot of each row id.
    private(set) var places = RowPlaces<Element.ID>()
    private var freePlaces: [Int] = []
    /// In the order in which they were taken from below.
    private var stored: [StoredRow] = []
    /// How many rows of this layer also exist below.
    private(set) var storedCount = 0
    /// The slots changed since the digest was last computed.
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
            // Prefetch the next free slot, which will be used soon and is probably not cached.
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

    /// Prefetches a slot. Most are not cached, and several cache misses in parallel cost as much as one.
    @inline(__always)
    func prefetch(_ place: Int) {
        slots.prefetch(place)
        rows.prefetch(place)
        places.prefetch(place)
    }

    /// Prefetches ahead of a position in a list of slots.
    @inline(__always)
    func prefetch(_ list: [Int], aheadOf position: Int) {
        if position + Self.placesAhead < list.count { prefetch(list[position + Self.placesAhead]) }
    }

    /// A slot's row in the layer below, if any.
    @inline(__always)
    func storedRow(at place: Int) -> StoredRow? {
        let found = slots[place].storedPlace
        return found < 0 ? nil : stored[Int(found)]
    }

    /// Records a slot's row in the layer below.
    mutating func setStored(_ row: StoredRow?, at place: Int) {
        storedCount += (row == nil ? 0 : 1) - (slots[place].isStored ? 1 : 0)
        guard let row else {
            slots[place].storedPlace = -1
            return
        }
        slots[place].storedPlace = Int32(stored.count)
        stored.append(row)
    }

    /// Frees a slot that has no row and hides none below.
    ///
    /// - Returns: whether it was freed.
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

    /// Accesses a row in place. A record has many texts and lists, and each copy would retain them all.
    @inline(__always)
    mutating func withRow(at place: Int, _ body: (inout Element?) -> Void) { body(&rows[place]) }

    /// Moves all rows out of this layer.
    mutating func take() -> RowLayer {
        var taken = RowLayer()
        taken.orders = Array(repeating: OrderedPlaces(), count: orders.count)
        // About as many rows are likely to come again. Untouched pages cost no physical memory.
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

    /// This layer's contribution to the digest. Hashes only the rows changed since the last call.
    mutating func count(_ layout: RowLayout) -> ContentHash {
        for position in uncounted.indices {
            prefetch(uncounted, aheadOf: position)
            let place = uncounted[position]
            if slots[place].isUsed, !slots[place].isCounted { count(place, layout) }
        }
        uncounted.removeAll(keepingCapacity: uncounted.count < 4_096)
        return difference
    }

    /// The same without caching, for a layer that another thread also reads.
    func counted(_ layout: RowLayout) -> ContentHash {
        guard !uncounted.isEmpty else { return difference }
        var copy = self
        return copy.count(layout)
    }

    /// The digest contribution of a row that has none below.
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
