import Records
import SQLite

/// A cursor over the packed rows of a table.
final class PackCursor: TableCursor {
    /// The remaining rows of a pack.
    private struct Run {
        let rows: PackedRows
        /// The keys of all rows of the pack.
        let keys: [Int64]
        /// The positions of the remaining rows, in order.
        let places: [Int32]
        var next: Int
        let end: Int
        let step: Int

        var row: Int { Int(places[next]) }
        var key: Int64 { keys[row] }

        /// - Parameter range: of `places`; not empty.
        init(_ rows: PackedRows, _ places: [Int32], _ range: Range<Int>, isReversed: Bool) throws {
            self.rows = rows
            self.keys = try rows.integers(rows.layout.keyColumn)
            self.places = places
            self.next = isReversed ? range.upperBound - 1 : range.lowerBound
            self.end = isReversed ? range.lowerBound - 1 : range.upperBound
            self.step = isReversed ? -1 : 1
        }
    }

    private let table: PackTable
    private var layout: PackedLayout { table.layout }
    private var storage: PackStorage { table.storage }

    private var plan = PackTable.Plan()
    private var keys = Int64.min...Int64.max
    /// Values that a pack's summary must allow.
    private var sought: [(column: Int, value: PackedCell)] = []

    /// The open packs, and the one whose row is next.
    private var runs: [Run] = []
    private var current = 0
    /// Packs that come next, from the last to the first.
    private var heads: [PackStorage.Head] = []
    private var lastHead: PackStorage.Head?
    /// The next pack, which is not needed yet.
    private var waitingHead: PackStorage.Head?
    private var hasMoreHeads = false

    init(_ table: PackTable) { self.table = table }

    var isAtEnd: Bool { runs.isEmpty }
    var rowID: Int64 { runs[current].key }

    func give(_ column: Int, to result: ColumnResult) throws {
        try runs[current].rows.give(column, of: runs[current].row, to: result)
    }

    // MARK: Starting

    func begin(_ number: Int32, _ values: ConditionValues) throws {
        plan = table.plans[Int(number)]
        keys = .min ... .max
        sought = []
        runs = []
        current = 0
        heads = []
        lastHead = nil
        waitingHead = nil
        hasMoreHeads = false
        for (place, part) in plan.parts.enumerated() {
            // No comparison with null is true.
            if values.isNull(place) { return }
            switch part {
            case .key:
                guard let key = values.integer(place) else { continue }
                return try begin(storage.row(layout, key: key))
            case .instance:
                guard let key = values.integer(place) else { continue }
                return try begin(storage.rows(layout, instance: key))
            case .keyBelow(let orEqual):
                guard let bound = values.integer(place), orEqual || bound > .min else { continue }
                guard narrow(to: .min...(orEqual ? bound : bound - 1)) else { return }
            case .keyAbove(let orEqual):
                guard let bound = values.integer(place), orEqual || bound < .max else { continue }
                guard narrow(to: (orEqual ? bound : bound + 1) ... .max) else { return }
            case .column(let column):
                guard let span = try storage.span(layout.table.number), span.columns & 1 << Int64(column) != 0 else {
                    return
                }
                if let number = values.integer(place) {
                    sought.append((column, .integer(number)))
                } else if let text = values.text(place) {
                    sought.append((column, .bytes(text[...])))
                }
            }
        }
        hasMoreHeads = true
        try load()
    }

    /// - Returns: whether any key is left.
    private func narrow(to range: ClosedRange<Int64>) -> Bool {
        guard keys.overlaps(range) else { return false }
        keys = keys.clamped(to: range)
        return true
    }

    private func begin(_ found: (rows: PackedRows, places: [Int32])?) throws {
        if let found { runs = [try Run(found.rows, found.places, found.places.indices, isReversed: false)] }
    }

    // MARK: Advancing

    func advance() throws {
        let next = runs[current].next + runs[current].step
        if next == runs[current].end {
            runs.swapAt(current, runs.count - 1)
            runs.removeLast()
            current = 0
        } else {
            runs[current].next = next
        }
        if runs.count > 1 || runs.isEmpty || plan.isReversed != nil { try load() }
    }

    /// Opens the packs that may have the next row, and finds it.
    private func load() throws {
        guard let isReversed = plan.isReversed else {
            while runs.isEmpty, let head = try nextHead() { try begin(head, isReversed: false) }
            return
        }
        choose(isReversed)
        while let head = try nextHead() {
            let edge = isReversed ? head.keys.upperBound : head.keys.lowerBound
            if !runs.isEmpty, isReversed ? edge < runs[current].key : edge > runs[current].key {
                waitingHead = head
                return
            }
            try begin(head, isReversed: isReversed)
            choose(isReversed)
        }
    }

    private func choose(_ isReversed: Bool) {
        current = 0
        for place in runs.indices.dropFirst() {
            let (key, least) = (runs[place].key, runs[current].key)
            if isReversed ? key > least : key < least { current = place }
        }
    }

    private func nextHead() throws -> PackStorage.Head? {
        if let waiting = waitingHead.take() { return waiting }
        while true {
            if heads.isEmpty {
                guard hasMoreHeads else { return nil }
                heads = try storage.packs(
                    layout,
                    keys: keys,
                    after: lastHead,
                    isReversed: plan.isReversed ?? false,
                    hasSummary: !sought.isEmpty
                )
                hasMoreHeads = !heads.isEmpty
                lastHead = heads.last ?? lastHead
                heads.reverse()
            }
            guard let head = heads.popLast() else { return nil }
            // An unreadable summary excludes nothing.
            let mayHave = sought.allSatisfy {
                (try? PackSummary.mayHave($0.value, in: $0.column, head.summary)) ?? true
            }
            if mayHave { return head }
        }
    }

    private func begin(_ head: PackStorage.Head, isReversed: Bool) throws {
        let rows = try storage.rows(head, layout)
        let numbers = try rows.integers(layout.keyColumn)
        let places = try rows.rowsByKey()
        let first = places.firstPlace { numbers[Int($0)] >= keys.lowerBound }
        let end = places.firstPlace { numbers[Int($0)] > keys.upperBound }
        if first < end { runs.append(try Run(rows, places, first..<end, isReversed: isReversed)) }
    }
}
