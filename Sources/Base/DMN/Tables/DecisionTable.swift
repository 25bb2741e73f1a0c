import FEEL

/// A compiled decision table.
final class DecisionTable: Sendable {
    enum HitPolicy: String, Sendable, CaseIterable {
        case unique = "UNIQUE"
        case first = "FIRST"
        case priority = "PRIORITY"
        case any = "ANY"
        case collect = "COLLECT"
        case ruleOrder = "RULE ORDER"
        case outputOrder = "OUTPUT ORDER"

        var isMultiple: Bool { self == .collect || self == .ruleOrder || self == .outputOrder }
    }

    enum Aggregation: String, Sendable {
        case sum = "SUM"
        case min = "MIN"
        case max = "MAX"
        case count = "COUNT"
    }

    struct Input: Sendable {
        var id: String
        var label: String
        var text: String
        var typeName: String
        var expression: Logic
        var type: DeclaredType?
        /// A further name for `?` in the column's cells.
        var alias: String?

        var title: String { self.label.isEmpty ? self.text : self.label }
    }

    struct Output: Sendable {
        var id: String
        var label: String
        var name: String
        var typeName: String
        var type: DeclaredType?
        /// The output values, highest priority first.
        var priorities: [FEELValue] = []
        var fallback: Logic?

        var title: String { self.name.isEmpty ? self.label : self.name }
    }

    struct Rule: Sendable {
        var id: String
        var description: String
        var line: Int
        var column: Int
        var tests: [FEELUnaryTests]
        var outputs: [Logic]
        var outputTexts: [String]
        var annotations: [String]
    }

    private typealias Hit = (rule: Int, values: [FEELValue])

    let resourceName: String
    let hitPolicy: HitPolicy
    let aggregation: Aggregation?
    let inputs: [Input]
    let outputs: [Output]
    let annotations: [String]
    let rules: [Rule]
    let index: RuleIndex

    init(
        resourceName: String,
        policy: (HitPolicy, Aggregation?),
        inputs: [Input],
        outputs: [Output],
        annotations: [String],
        rules: [Rule],
        index: RuleIndex
    ) {
        self.resourceName = resourceName
        (self.hitPolicy, self.aggregation) = policy
        self.inputs = inputs
        self.outputs = outputs
        self.annotations = annotations
        self.rules = rules
        self.index = index
    }

    /// - Parameter record: receives the inputs and the matched rules, unless it is nil.
    func evaluate(
        _ scope: any FEELScope,
        _ graph: Graph,
        _ record: inout EvaluatedDecision?,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> FEELValue {
        var values: [FEELValue] = []
        values.reserveCapacity(self.inputs.count)
        feel.attributeFailures(toPart: "")
        for input in self.inputs {
            let raw = try graph.evaluate(input.expression, scope, &feel)
            let checked = try graph.check(raw, input.type, &feel)
            feel.attributeFailures(toPart: "input \(quoted(input.title))")
            guard let checked else { return .null }
            if record != nil { try feel.checkSize(of: checked) }
            record?.inputs.append(EvaluatedInput(id: input.id, name: input.title, value: checked))
            values.append(checked)
        }
        let matches = try self.matches(values, scope, &feel)
        if self.hitPolicy == .unique, matches.count > 1 {
            throw .failed("The hit policy UNIQUE allows one matching rule, but \(self.names(matches)) match.")
        }
        var hits: [Hit] = []
        for rule in matches {
            hits.append((rule, try self.evaluate(outputs: self.rules[rule].outputs, scope, graph, &feel)))
            feel.attributeFailures(toPart: "output of rule \(rule + 1)")
        }
        try self.select(&hits, &feel)
        var rows = hits.map { self.row($0.values) }
        if rows.isEmpty, self.outputs.contains(where: { $0.fallback != nil }) {
            let fallbacks = self.outputs.map { $0.fallback ?? .constant(.null) }
            rows = [self.row(try self.evaluate(outputs: fallbacks, scope, graph, &feel))]
            if self.aggregation != nil { return rows[0] }
        }
        let result = try self.result(rows, graph, &feel)
        if record != nil {
            for hit in hits { try feel.checkSize(of: .list(hit.values)) }
            record?.matchedRules = hits.map(self.matchedRule)
        }
        return result
    }

    /// Names rules by number and id, such as "rules 1 ('a') and 4 ('d')".
    func names(_ rules: [Int]) -> String {
        var names = rules.prefix(10).map {
            "\($0 + 1)" + (self.rules[$0].id.isEmpty ? "" : " (\(quoted(self.rules[$0].id)))")
        }
        if rules.count > 10 { names.append("\(rules.count - 10) more") }
        return "rules " + names.dropLast().joined(separator: ", ") + " and " + (names.last ?? "")
    }

    // MARK: - Matching

    /// The matching rules in order. The index rules out most, and the cells that it cannot decide are evaluated.
    private func matches(
        _ values: [FEELValue],
        _ scope: any FEELScope,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> [Int] {
        let columns = self.index.columns
        var positions: [Int32?] = []
        positions.reserveCapacity(values.count)
        for column in columns.indices {
            positions.append(columns[column].position(of: values[column], feel))
            if case .string(let text) = values[column], columns[column].excludesText {
                let reason = "\(DecisionEvaluation.textWarning) \(quoted(self.inputs[column].title))"
                feel.warn("\(reason): \(quoted(text))")
                feel.fail(reason, in: self.inputs[column].text)
                feel.attributeFailures(toPart: "")
            }
        }
        try feel.step(count: self.index.blockCount * max(columns.count / 4, 1))
        var matches: [Int] = []
        for block in 0..<self.index.blockCount {
            var candidates = self.index.candidates(in: block, at: positions)
            rules: while candidates != 0 {
                let rule = block * RuleIndex.blockSize + candidates.trailingZeroBitCount
                candidates &= candidates - 1
                try feel.step(count: 1 + columns.count / 8)
                for column in columns.indices where !columns[column].decides(rule, at: positions[column]) {
                    guard try self.passes(values[column], rule, column, scope, &feel) else { continue rules }
                }
                matches.append(rule)
                if self.hitPolicy == .first { return matches }
            }
        }
        return matches
    }

    private func passes(
        _ value: FEELValue,
        _ rule: Int,
        _ column: Int,
        _ scope: any FEELScope,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> Bool {
        var scope = scope
        if let alias = self.inputs[column].alias { scope = Scope(values: FEELContext([(alias, value)]), outer: scope) }
        defer { feel.attributeFailures(toPart: "rule \(rule + 1), input \(quoted(self.inputs[column].title))") }
        return try feel.test(value, against: self.rules[rule].tests[column], in: scope) == true
    }

    // MARK: - Results

    private func evaluate(
        outputs entries: [Logic],
        _ scope: any FEELScope,
        _ graph: Graph,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> [FEELValue] {
        var values = try graph.evaluate(entries, scope, &feel)
        for column in values.indices {
            values[column] = try graph.check(values[column], self.outputs[column].type, &feel) ?? .null
        }
        return values
    }

    /// Applies the hit policies that look at the outputs.
    private func select(_ hits: inout [Hit], _ feel: inout FEELEvaluation) throws(FEELEvaluationError) {
        guard hits.count > 1 else { return }
        if self.hitPolicy == .any {
            for hit in hits.dropFirst() where try feel.equal(.list(hit.values), .list(hits[0].values)) != true {
                let rules = self.names([hits[0].rule, hit.rule])
                throw .failed("The hit policy ANY needs equal outputs, but \(rules) match and their outputs differ.")
            }
        }
        guard self.hitPolicy == .priority || self.hitPolicy == .outputOrder else { return }
        var ranks: [[Int]] = []
        for hit in hits {
            var rank: [Int] = []
            for (output, value) in zip(self.outputs, hit.values) {
                rank.append(try Self.rank(of: value, in: output.priorities, &feel))
            }
            ranks.append(rank + [hit.rule])
        }
        let order = hits.indices.sorted { ranks[$0].lexicographicallyPrecedes(ranks[$1]) }
        hits = order.prefix(self.hitPolicy == .priority ? 1 : order.count).map { hits[$0] }
    }

    private static func rank(
        of value: FEELValue,
        in priorities: [FEELValue],
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> Int {
        for (rank, priority) in priorities.enumerated() {
            try feel.step()
            guard case .range(let range) = priority else {
                if try feel.equal(value, priority) == true { return rank }
                continue
            }
            let low = range.start == .null ? -1 : feel.order(range.start, value) ?? 1
            let high = range.end == .null ? -1 : feel.order(value, range.end) ?? 1
            if low < (range.isStartIncluded ? 1 : 0), high < (range.isEndIncluded ? 1 : 0) { return rank }
        }
        return priorities.count
    }

    private func row(_ values: [FEELValue]) -> FEELValue {
        values.count == 1 ? values[0] : .context(FEELContext(zip(self.outputs.lazy.map(\.title), values)))
    }

    private func result(
        _ rows: [FEELValue],
        _ graph: Graph,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> FEELValue {
        if self.aggregation == .count { return .number(Decimal(Int64(rows.count))) }
        guard let first = rows.first else { return .null }
        guard let aggregation else { return self.hitPolicy.isMultiple ? .list(rows) : first }
        let values = rows.filter { $0 != .null }
        guard !values.isEmpty, let function = FEELFunction.builtin(aggregation.rawValue.lowercased()) else {
            return .null
        }
        let result = try feel.invoke(function, [.list(values)])
        if result == .null {
            let types = Set(values.map(\.typeName)).sorted().joined(separator: ", ")
            try graph.reject("\(aggregation.rawValue) cannot be computed from outputs of type \(types).", &feel)
        }
        return result
    }

    private func matchedRule(_ hit: Hit) -> MatchedRule {
        let outputs = zip(self.outputs, hit.values).map { EvaluatedOutput(id: $0.id, name: $0.title, value: $1) }
        return MatchedRule(id: self.rules[hit.rule].id, index: hit.rule + 1, outputs: outputs)
    }
}
