import FEEL

/// One pass over a graph, in which each required element is evaluated once.
struct GraphRun {
    private let graph: Graph
    private let variables: any FEELScope
    private let isTraced: Bool
    private var results: [Int: FEELValue] = [:]
    private(set) var trace: [EvaluatedDecision] = []
    /// The node that is being evaluated, and so the one that failed.
    private(set) var current = 0

    init(_ graph: Graph, variables: any FEELScope, isTraced: Bool) {
        self.graph = graph
        self.variables = variables
        self.isTraced = isTraced
    }

    /// The result of a decision, or of a decision service whose arguments are the variables.
    mutating func output(of target: Int, _ feel: inout FEELEvaluation) throws(FEELEvaluationError) -> FEELValue {
        self.current = target
        guard self.graph.nodes[target].role == .service else { return try self.value(of: target, &feel) }
        let arguments = self.graph.nodes[target].serviceParameters.map {
            self.variables.value(of: self.graph.nodes[$0].variable) ?? .null
        }
        return try self.call(service: target, arguments, &feel)
    }

    /// Depth first with a stack of its own, so that a long chain of decisions costs no call stack.
    private mutating func value(of target: Int, _ feel: inout FEELEvaluation) throws(FEELEvaluationError) -> FEELValue {
        if let known = self.results[target] { return known }
        if self.graph.nodes[target].requirements.isEmpty { return try self.evaluate(target, &feel) }
        var stack = [(node: target, next: 0)]
        var value = FEELValue.null
        while let (index, next) = stack.popLast() {
            if next < self.graph.nodes[index].requirements.count {
                stack.append((index, next + 1))
                let required = self.graph.nodes[index].requirements[next].node
                if self.results[required] == nil { stack.append((required, 0)) }
            } else {
                value = try self.evaluate(index, &feel)
                self.results[index] = value
            }
        }
        return value
    }

    private mutating func evaluate(_ index: Int, _ feel: inout FEELEvaluation) throws(FEELEvaluationError) -> FEELValue
    {
        self.current = index
        switch self.graph.nodes[index].role {
        case .decision:
            var record = self.isTraced ? self.record(index) : nil
            defer {
                if let record { self.trace.append(record) }
                feel.attributeFailures(to: self.graph.nodes[index].id)
            }
            let value = try self.decide(index, &record, &feel)
            record?.output = value
            return value
        case .input:
            let value = self.variables.value(of: self.graph.nodes[index].variable) ?? .null
            return try self.graph.check(value, self.graph.nodes[index].type, &feel) ?? .null
        case .knowledge:
            guard case .function(let function) = self.graph.nodes[index].logic else { return .null }
            let scope = try self.scope(of: index, &feel)
            return try self.graph.close(function, over: scope, named: self.graph.nodes[index].variable, &feel)
        case .service: return try self.function(service: index, &feel)
        }
    }

    private func record(_ index: Int) -> EvaluatedDecision {
        let node = self.graph.nodes[index]
        return EvaluatedDecision(id: node.id, name: node.name, kind: node.kind, resourceName: node.resourceName)
    }

    private func decide(
        _ index: Int,
        _ record: inout EvaluatedDecision?,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> FEELValue {
        let scope = try self.scope(of: index, &feel)
        let value: FEELValue
        switch self.graph.nodes[index].logic {
        case .table(let table)?: value = try table.evaluate(scope, self.graph, &record, &feel)
        case let logic?: value = try self.graph.evaluate(logic, scope, &feel)
        case nil:
            let name = self.graph.nodes[index].variable
            guard let given = self.variables.value(of: name) else {
                throw .failed("It has no logic. Add a table or an expression, or set the variable \(quoted(name)).")
            }
            value = given
        }
        try feel.checkSize(of: value)
        return try self.graph.check(value, self.graph.nodes[index].type, &feel) ?? .null
    }

    /// The results that a node requires, in front of the variables.
    private func scope(of index: Int, _ feel: inout FEELEvaluation) throws(FEELEvaluationError) -> any FEELScope {
        let requirements = self.graph.nodes[index].requirements
        try feel.step(count: requirements.count)
        if requirements.isEmpty { return self.variables }
        var scope = Scope(outer: self.variables)
        for requirement in requirements {
            let value = self.results[requirement.node] ?? .null
            if let prefix = requirement.prefix {
                var members = FEELContext()
                if case .context(let earlier) = scope.values[prefix] { members = earlier }
                for name in requirement.names { members[name] = value }
                scope.values[prefix] = .context(members)
                continue
            }
            // A missing input stays missing, so that FEEL warns where it is read.
            if self.graph.nodes[requirement.node].role == .input, self.variables.value(of: requirement.names[0]) == nil
            {
                continue
            }
            for name in requirement.names { scope.values[name] = value }
            for (name, key) in requirement.fallbacks where scope.value(of: name) == nil {
                scope.values[name] = key.map { Self.column($0, of: value) } ?? value
            }
        }
        return scope
    }

    private static func column(_ key: String, of value: FEELValue) -> FEELValue {
        switch value {
        case .context(let row): row[key] ?? .null
        case .list(let rows): .list(rows.map { Self.column(key, of: $0) })
        default: .null
        }
    }

    // MARK: - Decision services

    private func function(service index: Int, _ feel: inout FEELEvaluation) throws(FEELEvaluationError) -> FEELValue {
        let graph = self.graph
        try feel.step(count: graph.nodes.count)
        let names = graph.variableNames(of: index)
        try feel.step(count: names.count)
        let variables = self.variables.capture(names)
        let parameters = graph.nodes[index].serviceParameters.map { FEELParameter(name: graph.nodes[$0].variable) }
        return .function(
            FEELFunction(parameters: parameters) { feel, arguments throws(FEELEvaluationError) in
                var run = GraphRun(graph, variables: variables, isTraced: false)
                return try run.call(service: index, arguments, &feel)
            }
        )
    }

    /// Evaluates a service's output decisions with the arguments in place of its inputs.
    private mutating func call(
        service index: Int,
        _ arguments: [FEELValue],
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> FEELValue {
        try feel.enter()
        defer { feel.leave() }
        var scope = Scope(outer: self.variables)
        var given: [Int: FEELValue] = [:]
        for (parameter, argument) in zip(self.graph.nodes[index].serviceParameters, arguments) {
            guard let value = try self.graph.check(argument, self.graph.nodes[parameter].type, &feel) else {
                return .null
            }
            given[parameter] = value
            scope.values[self.graph.nodes[parameter].variable] = value
        }
        self = GraphRun(self.graph, variables: scope, isTraced: self.isTraced)
        self.results = given
        var outputs = FEELContext()
        for output in self.graph.nodes[index].serviceOutputs {
            let value = try self.value(of: output, &feel)
            self.results[output] = value
            outputs[self.graph.nodes[output].variable] = value
        }
        self.current = index
        let result = outputs.count == 1 ? outputs.entries[0].value : .context(outputs)
        return try self.graph.check(result, self.graph.nodes[index].type, &feel) ?? .null
    }
}
