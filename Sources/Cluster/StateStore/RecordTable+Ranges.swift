import Records
import SQLite
import StateMachine

/// A run of adjacent rows of a SQLite index (a stretch), read with one statement.
struct RowRange<Element: Record> {
    /// The position of the index.
    let index: Int
    /// Every row in this range is in `rows`, except those that were already in memory.
    let range: ClosedRange<IndexKey>
    let rows: [(key: IndexKey, row: Element)]

    func covers(_ range: ClosedRange<IndexKey>) -> Bool {
        self.range.lowerBound <= range.lowerBound && range.upperBound <= self.range.upperBound
    }

    /// The position of the first row at or after a key.
    func position(of key: IndexKey) -> Int {
        var (low, high) = (0, rows.count)
        while low < high {
            let middle = (low + high) / 2
            if rows[middle].key < key { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

/// The most recently read ranges. There are several, because each worker of a long loop is at its own position.
struct RowRanges<Element: Record> {
    private static var most: Int { 64 }
    /// Reading a range costs about this many scans.
    private static var price: Int { 8 }

    /// The newest last.
    private var known: [RowRange<Element>] = []
    /// Scans earn credit for reading ranges. Without this, random access would read a range for every scan.
    private var credit = Self.most * Self.price

    var isAffordable: Bool { credit >= Self.price }

    /// Counts a scan that a range could answer.
    mutating func countScan() { credit = min(credit + 1, Self.most * Self.price) }

    func covering(_ range: ClosedRange<IndexKey>, in index: Int) -> RowRange<Element>? {
        known.lastIndex { $0.index == index && $0.covers(range) }.map { known[$0] }
    }

    mutating func add(_ stretch: RowRange<Element>) {
        credit -= Self.price
        if known.count == Self.most { known.removeFirst() }
        known.append(stretch)
    }

    mutating func forget() { if !known.isEmpty { known.removeAll() } }
}

/// Read-ahead for callers that scan one scope after the other, as in a long loop: one statement reads many scopes.
extension RecordTable {
    private static var rowsOfStretch: Int { 64 }
    private static var bytesOfStretch: Int { 64 << 10 }
    private static var mostPassedOver: Int { 256 }

    /// Visits a scan's SQLite rows that are not in memory, if a cached range covers them.
    ///
    /// - Returns: whether one does.
    func visitStretch(
        _ scan: Scan<Element>,
        _ range: ClosedRange<IndexKey>,
        in position: Int,
        _ take: (Element) throws -> Bool
    ) throws -> Bool {
        guard scan.canUseStretches, let stretch = stretches.covering(range, in: position) else { return false }
        var next = stretch.position(of: range.lowerBound)
        while next < stretch.rows.count, stretch.rows[next].key <= range.upperBound {
            let row = stretch.rows[next].row
            if !isHere(row.id), try !take(row) { break }
            next += 1
        }
        return true
    }

    /// Reads ahead from the start of a scan, if the previous scan was for an earlier scope of the same instance.
    func readStretch(_ scan: Scan<Element>, in position: Int) throws {
        let order = indexes[position].order
        guard order.rising.count > 1, scan.canUseStretches, scan.prefix.count > 1,
            case .integer(let instance) = scan.prefix[0], case .integer(let scope) = scan.prefix[1]
        else { return }
        let former = lastScope
        lastScope = (position, instance, scope)
        guard let former, former.index == position, former.instance == instance, former.scope < scope,
            stretches.isAffordable
        else { return }
        let whole = Scan<Element>(index: scan.index, prefix: [.integer(instance)])
        let near = Scan<Element>(index: scan.index, prefix: [.integer(instance), .integer(scope)])
        guard let begin = order.range(of: near, followsPrefix: [])?.lowerBound,
            let end = order.range(of: whole, followsPrefix: [])?.upperBound
        else { return }
        var request = ScanRequest(whole, ScanShape(whole))
        request.beyond = scope - 1
        request.shape.hasBeyond = true
        var rows: [(key: IndexKey, row: Element)] = []
        var (bytes, passed) = (0, 0)
        let isComplete = try bind(request, scan.index).visitRows { reader in
            guard var row = try readUnchanged(&reader).row else {
                passed += 1
                return passed < Self.mostPassedOver
            }
            scanned.begin(indexedColumns)
            row.fields(&scanned)
            if let key = order.key(scanned.values) { rows.append((key, row)) }
            bytes += reader.bytesRead
            return rows.count < Self.rowsOfStretch && bytes < Self.bytesOfStretch
        }
        guard let last = isComplete ? end : rows.last?.key else { return }
        stretches.add(RowRange(index: position, range: begin...last, rows: rows))
    }
}

extension Scan {
    /// Whether it asks for all rows with some values, in the order of the index.
    fileprivate var canUseStretches: Bool { !isReversed && after == nil && through == nil }
}
