import FEEL
import XMLReading

/// Decision tables.
extension LogicBuilder {
    mutating func table(_ element: Int) -> Logic {
        let source = self.source
        let inputElements = source.children(of: element, "input")
        let outputElements = source.children(of: element, "output")
        if inputElements.count + outputElements.count > GraphBuilder.columnLimit {
            self.fail(element, "A table may have at most \(GraphBuilder.columnLimit) inputs and outputs. Split it.")
        }
        var inputs = inputElements.map { self.input($0) }
        var outputs = outputElements.map { self.output($0) }
        self.checkNames(outputs, outputElements, element)
        let policy = self.policy(element, outputs)
        // Tables repeat a few cell texts many times.
        var cache = CellCache()
        let rules = source.children(of: element, "rule").compactMap {
            self.rule($0, inputs.count, outputs.count, &cache)
        }
        guard self.graph.errors.isEmpty else { return .constant(.null) }
        var columns: [ColumnIndex] = []
        for column in inputs.indices {
            let cells = rules.map { $0.tests[column] }
            columns.append(ColumnIndex(cells, isEnabled: self.graph.isIndexed, dialect: self.graph.dialect))
            if self.graph.dialect == .camunda { self.adapt(&inputs[column], inputElements[column], to: cells) }
        }
        for column in outputs.indices where self.graph.dialect == .camunda {
            self.adapt(&outputs[column], outputElements[column], to: rules.map { $0.outputs[column] })
        }
        let table = DecisionTable(
            resourceName: source.name,
            policy: policy,
            inputs: inputs,
            outputs: outputs,
            annotations: source.children(of: element, "annotation").map { source.attribute("name", of: $0) ?? "" },
            rules: rules,
            index: RuleIndex(columns: columns, ruleCount: rules.count)
        )
        self.tables.append(table)
        return .table(table)
    }

    private func policy(
        _ element: Int,
        _ outputs: [DecisionTable.Output]
    ) -> (DecisionTable.HitPolicy, DecisionTable.Aggregation?) {
        let name = self.source.attribute("hitPolicy", of: element) ?? "UNIQUE"
        guard let policy = DecisionTable.HitPolicy(rawValue: name) else {
            let known = DecisionTable.HitPolicy.allCases.map(\.rawValue).joined(separator: ", ")
            self.fail(element, "The hit policy \(quoted(name)) is unknown. Use one of \(known).")
            return (.unique, nil)
        }
        if policy == .priority || policy == .outputOrder, outputs.allSatisfy(\.priorities.isEmpty) {
            let message = "The hit policy \(name) orders by output values, but no output lists any. Rule order decides."
            self.graph.warn(self.source, element, message)
        }
        guard policy == .collect, let text = self.source.attribute("aggregation", of: element) else {
            return (policy, nil)
        }
        let aggregation = DecisionTable.Aggregation(rawValue: text)
        if aggregation == nil {
            self.fail(element, "The aggregation \(quoted(text)) is unknown. Use SUM, MIN, MAX or COUNT.")
        } else if outputs.count > 1 {
            self.fail(element, "The aggregation \(text) needs a single output. Remove it or the other outputs.")
        }
        return (policy, aggregation)
    }

    // MARK: - Columns

    private mutating func input(_ element: Int) -> DecisionTable.Input {
        let expression = self.source.child(of: element, "inputExpression")
        var input = DecisionTable.Input(
            id: self.source.attribute("id", of: element) ?? "",
            label: self.source.attribute("label", of: element) ?? "",
            text: self.source.text(of: expression),
            typeName: self.source.attribute("typeRef", of: expression) ?? "",
            expression: self.literal(expression),
            alias: self.source.attribute("http://camunda.org/schema/1.0/dmn\ninputVariable", of: element)
        )
        let subject = "The input \(quoted(input.title))"
        input.type = self.columnType(expression, subject)
        // Camunda Modeler offers input values as suggestions for cells, and Camunda does not check them.
        if self.graph.dialect == .standard, let values = self.source.child(of: element, "inputValues") {
            let type = self.graph.constrain(input.type?.type ?? .builtin(.any), self.source, values)
            input.type = DeclaredType(type: type, name: self.source.text(of: values), subject: subject)
        }
        return input
    }

    private mutating func output(_ element: Int) -> DecisionTable.Output {
        var output = DecisionTable.Output(
            id: self.source.attribute("id", of: element) ?? "",
            label: self.source.attribute("label", of: element) ?? "",
            name: self.source.attribute("name", of: element) ?? "",
            typeName: self.source.attribute("typeRef", of: element) ?? ""
        )
        let subject = output.title.isEmpty ? "The output" : "The output \(quoted(output.title))"
        output.type = self.columnType(element, subject)
        if let values = self.source.child(of: element, "outputValues"),
            case .constants(let list, false) = self.tests(values)?.shape
        {
            output.priorities = list
        }
        let fallback = self.source.child(of: element, "defaultOutputEntry")
        if !self.source.text(of: fallback).isEmpty { output.fallback = self.literal(fallback) }
        return output
    }

    /// Camunda Modeler gives every new column the type `string`, so that type refuses nothing.
    private func columnType(_ element: Int?, _ subject: String) -> DeclaredType? {
        var declared = self.graph.declaredType(self.source, element, subject)
        if self.graph.dialect == .camunda, case .builtin(.string)? = declared?.type { declared?.isEnforced = false }
        return declared
    }

    private func checkNames(_ outputs: [DecisionTable.Output], _ elements: [Int], _ table: Int) {
        if outputs.isEmpty { self.fail(table, "The table has no output. Add one.") }
        guard outputs.count > 1 else { return }
        var seen: Set<String> = [""]
        for (output, element) in zip(outputs, elements) where !seen.insert(output.title).inserted {
            self.fail(element, "In a table with several outputs, each needs a name of its own. Name this one.")
        }
    }

    // MARK: - Rules

    private struct CellCache {
        var tests: [[UInt8]: FEELUnaryTests] = [:]
        var outputs: [[UInt8]: Logic] = [:]
    }

    private mutating func rule(
        _ element: Int,
        _ inputCount: Int,
        _ outputCount: Int,
        _ cache: inout CellCache
    ) -> DecisionTable.Rule? {
        let source = self.source
        let inputs = source.children(of: element, "inputEntry")
        let outputs = source.children(of: element, "outputEntry")
        guard inputs.count == inputCount, outputs.count == outputCount else {
            self.fail(
                element,
                "The rule has \(inputs.count) input and \(outputs.count) output entries, but the table has "
                    + "\(inputCount) and \(outputCount) such columns. Give it one entry for each."
            )
            return nil
        }
        func key(_ cell: Int) -> [UInt8] {
            Array(source.text(of: cell).utf8) + [0] + (source.document[cell]["expressionLanguage"] ?? "").utf8
        }
        let tests = inputs.compactMap { cell in
            let key = key(cell)
            if cache.tests[key] == nil { cache.tests[key] = self.tests(cell) }
            return cache.tests[key]
        }
        let values = outputs.map { cell in
            let key = key(cell)
            // Some modelers write a dash into an empty output.
            let logic = cache.outputs[key] ?? (source.text(of: cell) == "-" ? .constant(.null) : self.literal(cell))
            cache.outputs[key] = logic
            return logic
        }
        return DecisionTable.Rule(
            id: source.attribute("id", of: element) ?? "",
            description: source.text(of: element, "description"),
            line: source.document[element].position.line,
            column: source.document[element].position.column,
            tests: tests,
            outputs: values,
            outputTexts: outputs.map { source.text(of: $0) },
            annotations: source.children(of: element, "annotationEntry").map { source.text(of: $0) }
        )
    }

    // MARK: - Types that the cells contradict

    /// Camunda Modeler gives every new column the type `string`, and Camunda 7 calls date-times `date`. Where the cells
    /// show another type, they are believed. They also show which temporal type an untyped column's text stands for.
    private func adapt(_ input: inout DecisionTable.Input, _ element: Int, to cells: [FEELUnaryTests]) {
        let constants = cells.flatMap(\.endPoints)
        if case .builtin(let type) = input.type?.type {
            var feel = FEELEvaluation(environment: FEELEnvironment(stepLimit: .max / 2))
            guard let other = constants.first(where: { (try? feel.conforms($0, to: type)) == false }) else { return }
            self.warnOfType(input.typeName, other, element)
            input.type = nil
        }
        guard input.type == nil, let name = constants.first?.typeName, !["string", "number", "boolean"].contains(name),
            constants.allSatisfy({ $0.typeName == name }), case .builtin(let type) = DataType(builtin: name)
        else { return }
        input.type = DeclaredType(type: .builtin(type), name: name, subject: "", isEnforced: false)
    }

    private func adapt(_ output: inout DecisionTable.Output, _ element: Int, to cells: [Logic]) {
        guard let type = output.type?.type, case .builtin = type else { return }
        let graph = Graph(nodes: [], types: [], dialect: .camunda)
        var feel = FEELEvaluation(environment: FEELEnvironment(stepLimit: .max / 2))
        for case .constant(let value) in cells where (try? graph.coerce(value, to: type, &feel)) == nil {
            self.warnOfType(output.typeName, value, element)
            output.type = nil
            return
        }
    }

    private func warnOfType(_ name: String, _ value: FEELValue, _ element: Int) {
        let message = "The column has the type \(quoted(name)), but a cell has the type \(quoted(value.typeName))."
        self.graph.warn(self.source, element, message + " The type is ignored. Correct it or the cell.")
    }
}
