import Basics
import PlainState
import Records
import Testing

@testable import ProcessEngine
@testable import StateStore

/// Rows of one kind of record in two states that are changed alike.
protocol AnyRandomRows: Sendable {
    /// Inserts, changes or removes a row, or fails at it, in both states.
    func change(_ state: SQLiteState, _ plain: PlainState, _ random: inout SplitMix64) throws
    /// Compares a row, and a scan of each index.
    func compare(_ state: SQLiteState, _ plain: PlainState, _ random: inout SplitMix64, _ comment: Comment) throws
}

/// The rows are few and alike, so that they meet.
struct RandomRows<Element: Record>: AnyRandomRows {
    let make: @Sendable (inout SplitMix64) -> Element

    init(_ make: @escaping @Sendable (inout SplitMix64) -> Element) { self.make = make }

    func change(_ state: SQLiteState, _ plain: PlainState, _ random: inout SplitMix64) throws {
        let row = make(&random)
        let kind = random.next(below: 4)
        let (first, second) = (try change(row, kind, in: state), try change(row, kind, in: plain))
        #expect(first == second, "\(row)")
    }

    /// - Returns: whether the row was there; nil if it did not fit.
    private func change(_ row: Element, _ kind: Int, in state: any TransactionalState) throws -> Bool? {
        let rows = state.rows(Element.self)
        do {
            switch kind {
            case 0: try rows.remove(row.id)
            case 1: return try rows.update(row.id) { $0 = row }
            case 2: try rows.put(row)
            default: try rows.insert(row)
            }
            return true
        } catch let failure as any StorageFailure where failure.isMisfit {
            return nil
        }
    }

    func compare(_ state: SQLiteState, _ plain: PlainState, _ random: inout SplitMix64, _ comment: Comment) throws {
        let id = make(&random).id
        #expect(try state.row(Element.self, id) == plain.row(Element.self, id), comment)
        let key = Element.table.key
        for index in Element.table.indexes + (1...key.count).map({ Index.ofKey(Array(key.prefix($0))) }) {
            guard let scan = scan(index, &random) else { continue }
            #expect(try state.scan(scan) == plain.scan(scan), "\(comment): \(scan)")
        }
    }

    /// Any scan of an index that there can be.
    private func scan(_ index: Index, _ random: inout SplitMix64) -> Scan<Element>? {
        let columns = Element.columns
        let order = IndexOrder(index, of: Element.table, columns)
        var look = RowInspector(columns: columns.count)
        look.begin(order.columns)
        var sample = make(&random)
        sample.fields(&look)
        guard let values = order.declaredValues(look.values) else { return nil }
        let prefix = Array(values.prefix(random.next(below: values.count + 1)))
        let isWhole = prefix.count == values.count
        let leavesKeyOpen = Element.table.key.contains { name in !index.parts.contains { $0.column == name } }
        let next = isWhole ? nil : index.parts[prefix.count]
        let isNumber = next.map { part in
            !part.isDescending && columns.contains { $0.name == part.column && $0.type == .integer }
        }
        return Scan(
            index: index,
            prefix: prefix,
            after: isWhole && leavesKeyOpen && random.next(below: 2) == 0 ? make(&random).id : nil,
            through: isNumber == true && random.next(below: 2) == 0 ? Int64(random.next(below: 6)) : nil,
            isReversed: random.next(below: 2) == 0,
            limit: random.next(below: 2) == 0 ? .max : random.next(below: 4)
        )
    }
}

extension SplitMix64 {
    fileprivate static let texts = [
        "", "a", "a\0", "ab", "b", "a long text that does not fit into the first words of a place", "ü", "\u{E9}",
        "e\u{301}",
    ]

    fileprivate mutating func text() -> String { pick(SplitMix64.texts) }
    /// From -2 on.
    fileprivate mutating func number(_ bound: Int) -> Int64 { Int64(next(below: bound)) - 2 }
    fileprivate mutating func key(_ bound: Int) -> Key { Key(number(bound)) }
}

/// One kind of each key and each form of index.
let randomRows: [any AnyRandomRows] = [
    RandomRows<JobRecord> { random in
        .make { job in
            job.key = random.key(24)
            job.tenantID = random.text()
            job.type = random.text()
            job.priority = Int32(random.number(5))
            job.state = random.pick([.activatable, .activated, .backingOff, .completed])
            job.deadline = random.next(below: 3) == 0 ? nil : GroupTime(random.number(9))
            job.processInstanceKey = random.key(6)
        }
    },
    RandomRows<ElementInstanceRecord> { random in
        .make { element in
            element.key = random.key(24)
            element.scopeKey = random.next(below: 4) == 0 ? nil : random.key(5)
            element.state = random.pick([.activating, .activated, .completed])
            element.activeChildren = Int32(random.number(5))
        }
    },
    RandomRows<VariableRecord> { random in
        .make { variable in
            variable.key = random.key(24)
            // Older than the variable, as whatever it belongs to.
            variable.processInstanceKey = Key(-3)
            variable.scopeKey = Key(-4 - Int64(random.next(below: 3)))
            variable.name = random.text()
            variable.value = Array(repeating: 48, count: random.next(below: 3_000))
        }
    },
    RandomRows<TimerRecord> { random in
        .make { timer in
            timer.key = random.key(24)
            timer.dueAt = GroupTime(random.number(9))
            timer.elementInstanceKey = random.next(below: 3) == 0 ? nil : random.key(5)
        }
    },
    RandomRows<TakenFlowRecord> { random in
        .make { flow in
            flow.scopeKey = random.key(3)
            flow.gateway = Int32(random.number(4))
            flow.flow = Int32(random.number(4))
            flow.count = Int32(random.number(9))
        }
    },
    RandomRows<QuarantineRecord> { random in
        .make { record in
            record.subject = random.text()
            record.at = GroupTime(random.number(9))
        }
    },
    RandomRows<ClientReceiptRecord> { random in
        .make { receipt in
            receipt.position = random.key(12)
            receipt.idempotencyKey = random.text()
            receipt.tenantID = random.pick(["t", "u"])
        }
    },
]
