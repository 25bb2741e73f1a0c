import Records
import SQLite
import StateMachine

/// Scans merge the rows in memory with SQLite's, in one order.
extension RecordTable {
    private static var keptOfScan: Int { 128 }
    /// Longer results, and results with long rows, are not cached.
    private static var longestKnownScan: Int { 4 }
    private static var mostKnownScans: Int { 128 }

    func scan(_ scan: Scan<Element>) throws -> [Element] {
        var found: [Element] = []
        try visit(scan) { found.append($0) }
        return found
    }

    /// Visits the rows of a scan in order. `take` must not use the table.
    func visit(_ scan: Scan<Element>, _ take: (Element) -> Void) throws {
        let position = try memoryIndex(scan.index)
        let order = indexes[position].order
        let open = scan.after == nil ? [] : sql.followsPrefix(scan.index)
        guard scan.limit > 0, let range = order.range(of: scan, followsPrefix: open) else { return }
        let here = entries(range, in: position, isReversed: scan.isReversed, limit: scan.limit)
        var next = 0
        var taken = 0
        func takeHere() {
            if let row = row(at: here[next].place) { take(row) }
            next += 1
            taken += 1
        }
        if mayBeStored(scan, in: position) {
            try visitStored(scan, range, in: position) { row in
                if next < here.count {
                    var row = row
                    scanned.begin(indexedColumns)
                    row.fields(&scanned)
                    // SQLite has already checked the index's condition.
                    guard let key = order.key(scanned.values) else { return true }
                    while next < here.count, taken < scan.limit, (here[next].key < key) != scan.isReversed {
                        takeHere()
                    }
                    guard taken < scan.limit else { return false }
                }
                take(row)
                taken += 1
                return taken < scan.limit
            }
        }
        while next < here.count, taken < scan.limit { takeHere() }
    }

    // MARK: In memory

    /// The rows in memory in a range of an index, at least `limit` if there are that many. Rows being saved have
    /// negative positions: the complement of their slot.
    private func entries(
        _ range: ClosedRange<IndexKey>,
        in position: Int,
        isReversed: Bool,
        limit: Int
    ) -> [OrderedPlaces.Entry] {
        let changed = layer.orders[position].entries(range, isReversed: isReversed, limit: limit)
        guard let frozen, !frozen.orders[position].isEmpty else { return changed }
        let below = frozen.orders[position].entries(range, isReversed: isReversed, limit: limit)
        var merged: [OrderedPlaces.Entry] = []
        var next = 0
        for entry in below {
            while next < changed.count, (changed[next].key < entry.key) != isReversed {
                merged.append(changed[next])
                next += 1
            }
            merged.append(OrderedPlaces.Entry(key: entry.key, place: ~entry.place))
        }
        return merged + changed[next...]
    }

    private func row(at place: Int) -> Element? { place >= 0 ? layer.rows[place] : frozen.flatMap { $0.rows[~place] } }

    func isHere(_ id: Element.ID) -> Bool { layer.places[id] != nil || frozen?.places[id] != nil }

    /// The row below the current layer: among the rows being saved, or in SQLite.
    func rowBelow(_ id: Element.ID) throws -> Element? {
        if let place = frozen?.places[id] { return frozen.flatMap { $0.rows[place] } }
        return try storedRow(id)
    }

    /// The position of an in-memory index, which is built on first use.
    func memoryIndex(_ index: Index?) throws -> Int {
        let name = index?.name ?? ""
        if let known = indexNames.firstIndex(of: name) { return known }
        let wanted = name.isEmpty ? nil : index
        var made = MemoryIndex(index: wanted, order: IndexOrder(wanted, of: Element.table, columns))
        precondition(made.order.rising.count <= 1 || layout.hasRowID, "Expected keys that tell what is older")
        for (place, column) in made.order.rising.enumerated() {
            // A row only refers to keys that are older than its own.
            let query = sql.highest(columns[column].name, in: wanted)
            let stored = try place > 0 ? highestStored : database.int64(query)
            made.highest.append(HighestValue(column: column, stored: stored ?? .min))
        }
        indexedColumns |= made.order.columns
        if let rows = frozen {
            frozen?.orders.append(places(of: rows, in: &made) { layer.places[$0] == nil })
            made.freeze()
        }
        layer.orders.append(places(of: layer, in: &made))
        indexes.append(made)
        indexNames.append(name)
        return indexes.count - 1
    }

    private func places(
        of rows: RowLayer<Element>,
        in index: inout MemoryIndex,
        where isWanted: (Element.ID) -> Bool = { _ in true }
    ) -> OrderedPlaces {
        var places = OrderedPlaces()
        for (place, row) in rows.rows.enumerated() {
            guard var row else { continue }
            scanned.begin(indexedColumns)
            row.fields(&scanned)
            index.note(scanned.values)
            guard let key = index.order.key(scanned.values), isWanted(row.id) else { continue }
            places.insert(key, place: place)
        }
        return places
    }

    // MARK: In SQLite

    /// Whether SQLite may have a row for a scan. It rarely has any of a new instance.
    private func mayBeStored(_ scan: Scan<Element>, in position: Int) -> Bool {
        guard highestStored != nil else { return false }
        // All of SQLite's rows are superseded in memory, or there are none.
        if let storedIDs, frozen == nil, storedIDs.count <= layer.storedCount { return false }
        return indexes[position].mayHaveStored(scan.prefix)
    }

    /// Visits SQLite's rows that are not also in memory, until `take` returns false.
    private func visitStored(
        _ scan: Scan<Element>,
        _ range: ClosedRange<IndexKey>,
        in position: Int,
        _ take: (Element) throws -> Bool
    ) throws {
        stretches.countScan()
        if try visitStretch(scan, range, in: position, take) { return }
        let request = ScanRequest(scan, ScanShape(scan))
        if let known = knownScans[request], known.isEnough(for: scan.limit, besides: isHere) {
            for row in known.rows where !isHere(row.id) { if try !take(row) { return } }
            return
        }
        try readStretch(scan, in: position)
        if try visitStretch(scan, range, in: position, take) { return }
        var known: KnownScan<Element>? = KnownScan()
        var count = 0
        // All scans in key order share one order, however many of its parts they use.
        let isKeyOpen = scan.index?.name == "" && scan.prefix.count < scan.index?.parts.count ?? 0
        var openPart: IndexOrder.OpenPart =
            isKeyOpen ? .many : indexes[position].order.openPart(behind: scan.prefix.count)
        // A bound excludes rows with a null there, which other scans need.
        if case .integer(let column) = openPart, scan.through != nil, columns[column].isOptional { openPart = .many }
        var passed = SkippedRows(passedRows, request, openPart, isCounted: frozen == nil)
        var parts = [request]
        if let place = passed.place {
            parts = request.rest(behind: place, hasKeyLeft: sql.followsPrefix(scan.index).contains(true))
        }
        var isComplete = true
        for part in parts where isComplete {
            isComplete = try bind(part, scan.index).visitRows { reader in
                let (id, found) = try readUnchanged(&reader)
                guard let row = found else {
                    passed.note(id, reader, in: changes)
                    return true
                }
                passed.end()
                // The rows of a short scan are likely to be changed next.
                if count < Self.keptOfScan { recent.keep(row, bytes: reader.bytesRead) }
                count += 1
                let isShort = count <= Self.longestKnownScan && reader.bytesRead <= RowCache<Element>.longestRow
                if isShort { known?.rows.append(row) } else { known = nil }
                return try take(row)
            }
        }
        if passed.hasGrown {
            if passedRows.count >= Self.mostKnownScans { passedRows.removeAll(keepingCapacity: true) }
            passedRows[request.begin] = passed.place
        }
        guard var known, isComplete || known.rows.count == scan.limit else { return }
        known.isComplete = isComplete
        if knownScans.count >= Self.mostKnownScans { knownScans.removeAll(keepingCapacity: true) }
        knownScans[request] = known
    }

    /// - Returns: no row if it is in memory, where it may differ.
    @inline(__always)
    func readUnchanged(_ reader: inout RowReader) throws -> (id: Element.ID, row: Element?) {
        let keyColumn = layout.keyColumns.first ?? 0
        if layout.hasRowID, let id = Element.ID(rowID: reader.int64(at: keyColumn)), isHere(id) { return (id, nil) }
        let row = try Self.read(&reader)
        return (row.id, isHere(row.id) ? nil : row)
    }

    func bind(_ request: ScanRequest<Element>, _ index: Index?) throws -> ParameterWriter {
        let statement: Statement
        if let known = scans[request.shape] {
            statement = known
        } else {
            statement = try database.prepare(sql.scan(request.shape, index))
            scans[request.shape] = statement
        }
        var parameters = ParameterWriter(statement)
        for value in request.prefix {
            switch value {
            case .integer(let number): try parameters.write(number)
            case .text(let text): try parameters.write(text)
            }
        }
        if let after = request.after {
            var key = KeyBinder(parameters: parameters, isWanted: sql.followsPrefix(index))
            try after.write(columns: &key)
            parameters = key.parameters
        }
        if let beyond = request.beyond { try parameters.write(beyond) }
        if let through = request.through { try parameters.write(through) }
        return parameters
    }

    /// The row as SQLite has it.
    func storedRow(_ id: Element.ID) throws -> Element? {
        guard let highestStored, absent != id else { return nil }
        if layout.hasRowID, id.number > highestStored { return nil }
        if let storedIDs, !storedIDs.contains(id) { return nil }
        // Check the cache last: every new row is looked up, and probing it is a processor cache miss.
        if let known = recent[id] { return known }
        if layout.hasRowID, isNext(id.number) {
            let found = try readOn(from: id)
            if found == nil { absent = id }
            return found
        }
        var parameters = ParameterWriter(try byKey.prepared())
        try id.write(columns: &parameters)
        guard let (row, bytes) = try parameters.first({ (try Self.read(&$0), $0.bytesRead) }) else {
            absent = id
            return nil
        }
        if layout.hasRowID { lastRead = id.number }
        recent.keep(row, bytes: bytes)
        return row
    }

    /// Whether access looks sequential, as after a long loop was saved.
    private func isNext(_ number: Int64) -> Bool { number > lastRead && number &- lastRead <= 64 }

    /// Reads a row and some following ones, which costs little more than the one.
    private func readOn(from id: Element.ID) throws -> Element? {
        let statement = try following.prepared()
        var found: Element?
        var (count, bytes) = (0, 0)
        var parameters = ParameterWriter(statement)
        try id.write(columns: &parameters)
        _ = try parameters.visitRows { reader in
            let (next, row) = try readUnchanged(&reader)
            if let row {
                recent.keep(row, bytes: reader.bytesRead)
                if next == id { found = row }
            }
            lastRead = next.number
            (count, bytes) = (count + 1, bytes + reader.bytesRead)
            return count < Self.rowsReadOn && bytes < Self.bytesReadOn
        }
        return found
    }

    private static var rowsReadOn: Int { 32 }
    private static var bytesReadOn: Int { 32 << 10 }

    /// The most ids that `storedIDs` keeps.
    private static var mostStoredIDs: Int { 10_000 }

    func readStoredIDs() throws -> Set<Element.ID>? {
        let statement = try database.prepare(sql.first(Self.mostStoredIDs + 1))
        let rows = try ParameterWriter(statement).rows { try Self.read(&$0).id }
        return rows.count <= Self.mostStoredIDs ? Set(rows) : nil
    }

    /// Updates `storedIDs` after a save.
    func noteStoredIDs(_ saved: RowLayer<Element>) {
        guard storedIDs != nil else { return }
        for slot in saved.slots where slot.isUsed {
            if slot.hasRow { storedIDs?.insert(slot.id) } else { storedIDs?.remove(slot.id) }
        }
        if let count = storedIDs?.count, count > Self.mostStoredIDs { storedIDs = nil }
    }

    private static func read(_ row: inout RowReader) throws -> Element {
        var filler = RowFiller(row: row)
        var element = Element.blank
        try element.fields(&filler)
        row = filler.row
        return element
    }
}

/// Tracks the leading rows that a scan skips in SQLite.
private struct SkippedRows<Element: Record> {
    private(set) var place: SkippedPlace<Element>?
    private(set) var hasGrown = false
    private var openColumn: Int32?
    private var isAtBegin: Bool
    private let isCounted: Bool

    /// - Parameter isCounted: whether a save would spare later scans from skipping them.
    init(
        _ known: [ScanRequest<Element>: SkippedPlace<Element>],
        _ request: ScanRequest<Element>,
        _ openPart: IndexOrder.OpenPart,
        isCounted: Bool
    ) {
        self.isCounted = isCounted
        switch openPart {
        case .none: isAtBegin = !request.shape.isReversed
        case .integer(let column):
            isAtBegin = !request.shape.isReversed
            openColumn = Int32(column)
        case .many: isAtBegin = false
        }
        if isAtBegin, !known.isEmpty { place = known[request.begin] }
    }

    /// Records a skipped row. Unless it is a leading one, the next scan must skip it again; many such rows trigger a
    /// save.
    @inline(__always)
    mutating func note(_ id: Element.ID, _ reader: RowReader, in changes: OpenChanges) {
        if let openColumn, isAtBegin, reader.isNull(at: openColumn) { isAtBegin = false }
        if isAtBegin {
            place = SkippedPlace(id: id, value: openColumn.map { reader.int64(at: $0) })
            hasGrown = true
        } else if isCounted {
            changes.passedRows += 1
        }
    }

    /// Records a row that is not skipped.
    @inline(__always)
    mutating func end() { isAtBegin = false }
}
