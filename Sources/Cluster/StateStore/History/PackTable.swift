import Records
import SQLite

/// The packed rows of a table, as SQL reads them.
final class PackTable: VirtualTable {
    /// How rows are looked for.
    struct Plan: Hashable {
        enum Part: Hashable {
            /// A key, or the key of an instance.
            case key, instance
            case keyBelow(orEqual: Bool)
            case keyAbove(orEqual: Bool)
            /// A sparse column that the packs' summaries cover.
            case column(Int)
        }

        var parts: [Part] = []
        /// Nil for any order.
        var isReversed: Bool?
    }

    let layout: PackedLayout
    /// Unowned: the storage is freed before the connection, and this table after it.
    unowned let storage: PackStorage
    private(set) var plans: [Plan] = []

    init(_ layout: PackedLayout, _ storage: PackStorage) {
        self.layout = layout
        self.storage = storage
    }

    var columnList: String { layout.columns.map { "\($0.name) \($0.type.rawValue)" }.joined(separator: ", ") }

    func makeCursor() -> any TableCursor { PackCursor(self) }

    func plan(_ question: TableConstraints) -> TableAnswer {
        var plan = Plan()
        var answer = TableAnswer(number: 0, wanted: [], isOrdered: false, cost: 1e6, rowCount: 1_000_000)
        let conditions = question.conditions.enumerated()
        func equal(_ column: Int) -> Int? {
            conditions.first { $0.element?.column == column && $0.element?.comparison == .equal }?.offset
        }
        if let place = equal(layout.keyColumn) {
            plan.parts = [.key]
            (answer.wanted, answer.cost, answer.rowCount) = ([place], 10, 1)
        } else if let place = equal(layout.instanceColumn) {
            plan.parts = [.instance]
            (answer.wanted, answer.cost, answer.rowCount) = ([place], 20, 10)
        } else {
            for (place, condition) in conditions {
                guard let condition, !condition.isOneOfMany, let part = part(condition) else { continue }
                plan.parts.append(part)
                answer.wanted.append(place)
                if case .column = part { (answer.cost, answer.rowCount) = (1e3, 10) }
            }
            if question.order.count == 1, question.order[0].column == layout.keyColumn {
                plan.isReversed = question.order[0].isDescending
                answer.isOrdered = true
            }
        }
        if let known = plans.firstIndex(of: plan) {
            answer.number = Int32(known)
        } else {
            answer.number = Int32(plans.count)
            plans.append(plan)
        }
        return answer
    }

    private func part(_ condition: TableConstraints.Condition) -> Plan.Part? {
        if condition.column == layout.keyColumn {
            switch condition.comparison {
            case .less: return .keyBelow(orEqual: false)
            case .lessOrEqual: return .keyBelow(orEqual: true)
            case .greater: return .keyAbove(orEqual: false)
            case .greaterOrEqual: return .keyAbove(orEqual: true)
            case .equal, .other: return nil
            }
        }
        let isSought = condition.comparison == .equal && layout.searchedColumns.contains(condition.column)
        return isSought ? .column(condition.column) : nil
    }
}
