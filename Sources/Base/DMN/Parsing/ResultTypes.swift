import FEEL
import FEELChecking

extension Graph.Node {
    /// What its table or expression shows of a decision's result.
    ///
    /// - Parameter isStored: whether it is read from a variable, where dates, times and durations are text.
    func resultType(isStored: Bool) -> StaticType {
        let own: StaticType
        switch self.logic {
        case .table(let table)?: own = table.resultType(isStored: isStored)
        case let logic?: own = isStored ? logic.type.stored : logic.type
        case nil: own = .any
        }
        return self.type == nil || own.kinds.isSpelled(self.type?.name ?? "") ? own : .any
    }
}

extension Logic {
    fileprivate var type: StaticType {
        if case .constant(let value) = self { return StaticType(.init(of: value)) }
        // The checker would take a declared name like `a-b` for a calculation.
        guard case .literal(let expression) = self,
            expression.variableNames.allSatisfy({ $0.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" } })
        else { return .any }
        return FEELChecker().check(expression.source).type
    }
}

extension DecisionTable {
    fileprivate func resultType(isStored: Bool) -> StaticType {
        if let aggregation { return aggregation == .count ? StaticType(.number) : .any }
        let columns = self.outputs.enumerated().map { position, output -> StaticType in
            let cells = self.rules.map { $0.outputs[position] } + [output.fallback].compactMap { $0 }
            let kinds = StaticType.Kinds(cells.map(\.type.kinds))
            guard !kinds.isEmpty, output.type == nil || kinds.isSpelled(output.typeName) else { return .any }
            return isStored ? StaticType(kinds).stored : StaticType(kinds)
        }
        let entries = Dictionary(zip(self.outputs.map(\.title), columns)) { _, _ in StaticType.any }
        let row = columns.count == 1 ? columns[0] : StaticType.context(only: entries)
        return self.hitPolicy.isMultiple ? .list(of: row) : row
    }
}

extension StaticType.Kinds {
    /// Whether a declared type of this name leaves such values as they are. Other types may convert them.
    fileprivate func isSpelled(_ typeName: String) -> Bool {
        let plain = ["string", "number", "boolean", "integer", "long", "double"]
        return typeName == "Any" || plain.contains(typeName) && self.isSubset(of: [.string, .number, .boolean])
    }
}
