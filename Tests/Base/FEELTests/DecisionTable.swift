import FEEL

/// A decision table of the conformance suite: what its cells are for, so that unary tests meet real values.
struct DecisionTable {
    /// Evaluates a literal expression with the variables in scope.
    typealias Literal = (String) throws -> FEELValue
    /// Whether a value passes the tests of a cell.
    typealias Test = (String, FEELValue) throws -> Bool

    private let element: XMLTree.Element
    private let outputs: [XMLTree.Element]

    init(_ element: XMLTree.Element) {
        self.element = element
        self.outputs = element.children("output")
    }

    private static func text(_ element: XMLTree.Element?) -> String? { element?.child("text")?.text }

    /// The result of the table; null where its hit policy is violated or nothing matches.
    func evaluate(_ literal: Literal, _ test: Test) throws -> FEELValue {
        let inputs = self.element.children("input")
        var values: [FEELValue] = []
        for input in inputs {
            let value = try literal(Self.text(input.child("inputExpression")) ?? "null")
            if let allowed = Self.text(input.child("inputValues")), try !test(allowed, value) { return .null }
            values.append(value)
        }
        var matches: [[FEELValue]] = []
        for rule in self.element.children("rule") {
            let cells = rule.children("inputEntry")
            let isMatch = try zip(cells, values).allSatisfy { try test(Self.text($0.0) ?? "-", $0.1) }
            guard isMatch else { continue }
            matches.append(try rule.children("outputEntry").map { try literal(Self.text($0) ?? "null") })
        }
        if matches.isEmpty {
            let defaults = self.outputs.compactMap { Self.text($0.child("defaultOutputEntry")) }
            return defaults.count == self.outputs.count ? self.row(try defaults.map(literal)) : .null
        }
        return try self.result(matches, literal)
    }

    private func row(_ values: [FEELValue]) -> FEELValue {
        if values.count == 1 { return values[0] }
        return .context(FEELContext(zip(self.outputs.map { $0.attributes["name"] ?? "" }, values)))
    }

    private func result(_ matches: [[FEELValue]], _ literal: Literal) throws -> FEELValue {
        let rows = matches.map(self.row)
        switch self.element.attributes["hitPolicy"] ?? "UNIQUE" {
        case "UNIQUE": return rows.count == 1 ? rows[0] : .null
        case "ANY": return rows.allSatisfy { $0 == rows[0] } ? rows[0] : .null
        case "FIRST": return rows[0]
        case "PRIORITY": return self.row(try self.ordered(matches, literal)[0])
        case "OUTPUT ORDER": return .list(try self.ordered(matches, literal).map(self.row))
        case "COLLECT": return try self.aggregated(rows)
        default: return .list(rows)
        }
    }

    /// Matches in the order of the outputs' lists of values, the first output first.
    private func ordered(_ matches: [[FEELValue]], _ literal: Literal) throws -> [[FEELValue]] {
        let orders = try self.outputs.map { output -> [FEELValue] in
            guard let text = Self.text(output.child("outputValues")) else { return [] }
            guard case .list(let values) = try literal("[\(text)]") else { return [] }
            return values
        }
        let ranked = matches.enumerated().map { index, match in
            (rank: zip(orders, match).map { $0.firstIndex(of: $1) ?? 0 } + [index], match: match)
        }
        return ranked.sorted { $0.rank.lexicographicallyPrecedes($1.rank) }.map(\.match)
    }

    private func aggregated(_ rows: [FEELValue]) throws -> FEELValue {
        guard let aggregation = self.element.attributes["aggregation"] else { return .list(rows) }
        let function = ["SUM": "sum", "MIN": "min", "MAX": "max", "COUNT": "count"][aggregation] ?? "count"
        return try value("\(function)(rows)", FEELContext([("rows", .list(rows))]))
    }
}
