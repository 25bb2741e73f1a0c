/// Invocation of functions, built in or defined by expressions.
extension Evaluator {
    private mutating func evaluate(_ operations: [Operation]) throws(FEELEvaluationError) -> [FEELValue] {
        var values: [FEELValue] = []
        values.reserveCapacity(operations.count)
        for operation in operations { values.append(try operation.evaluate(&self)) }
        return values
    }

    /// Invokes a value of an expression, which should be a function.
    mutating func invoke(
        _ value: FEELValue,
        _ arguments: Compiler.Arguments
    ) throws(FEELEvaluationError) -> FEELValue {
        guard case .function(let function) = value else {
            return self.null("Expected a function to invoke, but got \(value.typeName)")
        }
        return try self.invoke(function, arguments, "function")
    }

    /// - Parameter name: how the expression calls the function, for warnings.
    mutating func invoke(
        _ function: FEELFunction,
        _ arguments: Compiler.Arguments,
        _ name: String
    ) throws(FEELEvaluationError) -> FEELValue {
        switch function.body {
        case .builtin(let builtin):
            let form = builtin.form(count: arguments.values.count, names: arguments.names)
            return try self.invoke(builtin, form, arguments)
        case .lambda(let lambda):
            var values = try self.evaluate(arguments.values)
            guard values.count == lambda.parameters.count else {
                return self.null("Expected \(lambda.parameters.count) arguments of \(name), but got \(values.count)")
            }
            if !arguments.names.isEmpty {
                var ordered: [FEELValue] = []
                for parameter in lambda.parameters {
                    guard let position = arguments.names.firstIndex(of: parameter.name) else {
                        return self.null("Expected an argument '\(parameter.name)' of \(name), but got none")
                    }
                    ordered.append(values[position])
                }
                values = ordered
            }
            return try self.invoke(function, lambda, values)
        }
    }

    /// Invokes a function value with positional arguments.
    mutating func invoke(_ function: FEELFunction, _ values: [FEELValue]) throws(FEELEvaluationError) -> FEELValue {
        switch function.body {
        case .builtin(let builtin):
            return try self.invoke(builtin, builtin.form(count: values.count, names: []), values, names: [])
        case .lambda(let lambda):
            guard values.count == lambda.parameters.count else {
                return self.null("Expected \(lambda.parameters.count) arguments, but got \(values.count)")
            }
            return try self.invoke(function, lambda, values)
        }
    }

    /// The body runs in a frame of its own: the function itself, then its arguments.
    private mutating func invoke(
        _ function: FEELFunction,
        _ lambda: FEELFunction.Lambda,
        _ values: [FEELValue]
    ) throws(FEELEvaluationError) -> FEELValue {
        let start = self.slots.count
        self.slots.append(.function(function))
        for (parameter, value) in zip(lambda.parameters, values) {
            guard let argument = try self.coerce(value, to: parameter.type) else {
                self.slots.removeLast(self.slots.count - start)
                return self.null("Expected an argument '\(parameter.name)' of its type, but got \(value.typeName)")
            }
            self.slots.append(argument)
        }
        // An invocation takes more of the stack than other nodes, above all one from within a built-in function.
        try self.enter()
        let outerFrame = self.frame
        var captures = lambda.captured
        self.frame = start
        swap(&self.captures, &captures)
        let result = try lambda.body.evaluate(&self)
        swap(&self.captures, &captures)
        self.frame = outerFrame
        self.slots.removeLast(self.slots.count - start)
        self.leave()
        return result
    }

    /// A value as a type: itself, or the only element of a list, or a list of itself; nil if it does not conform.
    private mutating func coerce(_ value: FEELValue, to type: FEELType) throws(FEELEvaluationError) -> FEELValue? {
        if try self.conforms(value, to: type) { return value }
        if case .list(let elements) = value, elements.count == 1, try self.conforms(elements[0], to: type) {
            return elements[0]
        }
        if case .list(let element) = type, try self.conforms(value, to: element) { return .list([value]) }
        return nil
    }

    // MARK: - Built-in functions

    /// - Parameter form: how the arguments fit; nil if they do not.
    mutating func invoke(
        _ builtin: BuiltinFunction,
        _ form: BuiltinFunction.Form?,
        _ arguments: Compiler.Arguments
    ) throws(FEELEvaluationError) -> FEELValue {
        try self.invoke(builtin, form, try self.evaluate(arguments.values), names: arguments.names)
    }

    private mutating func invoke(
        _ builtin: BuiltinFunction,
        _ form: BuiltinFunction.Form?,
        _ values: [FEELValue],
        names: [String]
    ) throws(FEELEvaluationError) -> FEELValue {
        guard let form else {
            return self.null(
                names.isEmpty
                    ? "Function '\(builtin.name)' does not take \(values.count) arguments"
                    : "No parameters (\(names.joined(separator: ", "))) of function '\(builtin.name)'"
            )
        }
        let arguments = BuiltinArguments(form.arranged(values), signature: form.signature)
        if let value = try builtin.body(&self, arguments) { return value }
        if let elements = arguments.elements, let value = try builtin.body(&self, elements) { return value }
        let types = arguments.values.map(\.typeName).joined(separator: ", ")
        return self.null("Failed to invoke function '\(builtin.name)' with (\(types))")
    }
}

extension FEELFunction {
    /// The same function able to call itself by a name, unless it has one already.
    func named(_ name: String) -> FEELFunction {
        guard case .lambda(let lambda) = self.body, lambda.name == nil else { return self }
        let named = Lambda(parameters: lambda.parameters, body: lambda.body, captured: lambda.captured, name: name)
        return FEELFunction(.lambda(named))
    }

    /// Whether the function may call itself by a name.
    func isNamed(_ name: String) -> Bool {
        guard case .lambda(let lambda) = self.body, let own = lambda.name else { return false }
        return Evaluator.areEqual(own, name)
    }
}
