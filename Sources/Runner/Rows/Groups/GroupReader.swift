import FEEL
import JobKit

/// Gives one row for each key of a `Grouping`.
package final class GroupReader: RowReader {
    /// What is known of one total of the current group.
    private struct Tally {
        var count: Int64 = 0
        var sum = Decimal(0 as Int64)
        var best: (order: [UInt8], kind: Row.Kind, content: [UInt8])?
    }

    /// Where the grouped rows came from.
    package let origin: RowSource
    private let grouping: Grouping
    private let current = Row()
    private let order = ByteStore()
    /// Of `current`; nil after the last stored row.
    private var key: [UInt8]?
    private var hasBegun = false

    init(_ grouping: Grouping, of origin: RowSource) {
        self.grouping = grouping
        self.origin = origin
    }

    package func read(into row: Row) throws -> Bool {
        // Without a key, there is one group even of no rows.
        let isDue = !hasBegun && grouping.keyCount == 0
        if !hasBegun {
            hasBegun = true
            grouping.store.rewind()
            try advance()
        }
        guard key != nil || isDue else { return false }
        row.reset()
        row.layout = grouping.layout
        for field in 0..<grouping.keyCount { row.add(current.cells[field].kind, current[field]) }
        var tallies = grouping.totals.map { _ in Tally() }
        var count = 0
        let first = key
        while key != nil, key == first {
            count += 1
            for index in tallies.indices { try add(to: &tallies[index], of: grouping.totals[index]) }
            try advance()
        }
        if grouping.hasCount { row.add(.number, String(count)) }
        for (total, tally) in zip(grouping.totals, tallies) {
            if let best = tally.best {
                best.content.withUnsafeBufferPointer { row.add(best.kind, $0) }
            } else if tally.count > 0,
                let value = total.function == .sum ? tally.sum : tally.sum.divided(by: Decimal(tally.count))
            {
                row.add(.number, value.description)
            } else {
                row.endCell(.null)
            }
        }
        return true
    }

    private func advance() throws {
        let hasNext = try grouping.store.next { key, record in
            if self.key?.elementsEqual(key) != true { self.key = Array(key) }
            current.set(record: record, width: grouping.fields.count)
        }
        if !hasNext { key = nil }
    }

    private func add(to tally: inout Tally, of total: Grouping.Total) throws {
        let kind = current.cells[total.field].kind
        guard kind != .null else { return }
        tally.count += 1
        guard total.function == .min || total.function == .max else {
            guard let sum = Decimal(bytes: current[total.field])?.adding(tally.sum) else {
                throw JobFailure.tooLarge("The total \(quoted(total.name)) is too large for a number. Check the rows")
            }
            tally.sum = sum
            return
        }
        order.count = 0
        order.append(sortable: total.field, of: current)
        if let best = tally.best?.order {
            let isBetter =
                total.function == .min
                ? order.all.lexicographicallyPrecedes(best) : best.lexicographicallyPrecedes(order.all)
            guard isBetter else { return }
        }
        tally.best = (Array(order.all), kind, Array(current[total.field]))
    }
}
