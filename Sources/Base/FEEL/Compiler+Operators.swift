/// Arithmetic, logic and comparisons.
extension Compiler {
    mutating func operation(_ node: Node) -> Operation {
        switch node {
        case .arithmetic(let operation, let left, let right): return self.arithmetic(operation, left, right)
        case .arithmeticChain(let first, let steps): return self.chain(first, steps)
        case .comparison(let comparison, let left, let right): return self.comparison(comparison, left, right)
        case .conjunction(let operands): return self.junction(operands, decisive: false)
        case .disjunction(let operands): return self.junction(operands, decisive: true)
        case .negation(let operand):
            return self.unary(operand) { evaluator, operand in evaluator.opposite(of: operand) }
        case .between(let operand, let lower, let upper): return self.between(operand, lower, upper)
        case .membership(let operand, let tests): return self.membership(operand, tests)
        case .instanceOf(let operand, let type):
            return self.unary(operand) { evaluator, operand throws(FEELEvaluationError) in
                try evaluator.isInstance(operand, of: type)
            }
        default: preconditionFailure("Expected an operator, but got \(node)")
        }
    }

    typealias Unary = @Sendable (inout Evaluator, FEELValue) throws(FEELEvaluationError) -> FEELValue

    mutating func unary(_ operand: Node, _ apply: @escaping Unary) -> Operation {
        let operand = self.compile(operand)
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            let mark = evaluator.trail.count
            let value = try operand.evaluate(&evaluator)
            evaluator.leave()
            let result = try apply(&evaluator, value)
            evaluator.trail.settle(result, since: mark)
            return result
        }.folded([operand])
    }

    private mutating func arithmetic(_ operation: ArithmeticOperator, _ left: Node, _ right: Node) -> Operation {
        let operands = [self.operand(left), self.operand(right)]
        let (left, right) = (operands[0].operation, operands[1].operation)
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            let first = try left.evaluate(&evaluator)
            let second = try right.evaluate(&evaluator)
            evaluator.leave()
            let result = try evaluator.apply(operation, first, second)
            switch result {
            case .null: evaluator.noteEmptied(operation, first, second, operands[...])
            case .string: evaluator.noteJoined(first, second, operands[0], operands[1])
            default: break
            }
            return result
        }.folded([left, right])
    }

    private mutating func comparison(_ comparison: ComparisonOperator, _ left: Node, _ right: Node) -> Operation {
        let operands = [self.operand(left), self.operand(right)]
        let (left, right) = (operands[0].operation, operands[1].operation)
        let isOrder = comparison != .equal && comparison != .notEqual
        let testsFlag = [left, right].contains { $0.literal == .boolean(true) || $0.literal == .boolean(false) }
        let testsNull = left.literal?.isNull == true || right.literal?.isNull == true
        guard let literal = right.literal, !left.isConstant else {
            return Operation { evaluator throws(FEELEvaluationError) in
                try evaluator.begin()
                let mark = evaluator.trail.count
                let first = try left.evaluate(&evaluator)
                let second = try right.evaluate(&evaluator)
                evaluator.leave()
                let result = try evaluator.compare(comparison, first, second)
                if isOrder { evaluator.noteOrdered(first, second, operands) }
                if !testsNull, !result.isNull {
                    evaluator.trail.suspect(mark..<evaluator.trail.count, sparesAbsent: testsFlag)
                }
                evaluator.trail.settle(result, since: mark)
                return result
            }.folded([left, right])
        }
        // Most conditions are of this kind.
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            let mark = evaluator.trail.count
            let value = try left.evaluate(&evaluator)
            try evaluator.step()
            evaluator.leave()
            let result = try evaluator.compare(comparison, value, literal)
            if isOrder { evaluator.noteOrdered(value, literal, operands) }
            if !testsNull, !result.isNull {
                evaluator.trail.suspect(mark..<evaluator.trail.count, sparesAbsent: testsFlag)
            }
            evaluator.trail.settle(result, since: mark)
            return result
        }
    }

    private mutating func chain(_ first: Node, _ steps: [ArithmeticStep]) -> Operation {
        let all = ([first] + steps.map(\.operand)).map { self.operand($0) }
        let (first, operands) = (all[0].operation, all.dropFirst().map(\.operation))
        let operators = steps.map(\.operation)
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            var value = try first.evaluate(&evaluator)
            for index in operators.indices {
                let operand = try operands[index].evaluate(&evaluator)
                let result = try evaluator.apply(operators[index], value, operand)
                switch result {
                case .null: evaluator.noteEmptied(operators[index], value, operand, all[...(index + 1)])
                case .string where index == 0: evaluator.noteJoined(value, operand, all[0], all[1])
                default: break
                }
                value = result
            }
            evaluator.leave()
            return value
        }.folded([first] + operands)
    }

    /// Three-valued `and` and `or`: one decisive operand decides, otherwise anything but a boolean makes the result
    /// null.
    private mutating func junction(_ operands: [Node], decisive: Bool) -> Operation {
        let operands = self.compile(operands)
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            var hasNull = false
            let mark = evaluator.trail.count
            for operand in operands {
                switch try operand.evaluate(&evaluator) {
                case .boolean(let value):
                    guard value == decisive else { continue }
                    evaluator.leave()
                    evaluator.trail.drop(mark..<evaluator.trail.count)
                    return .boolean(decisive)
                case .null: hasNull = true
                case let other:
                    hasNull = true
                    let word = decisive ? "or" : "and"
                    evaluator.raise(.error, "An operand of '\(word)' must be a boolean, not \(other.typeName)")
                }
            }
            evaluator.leave()
            return hasNull ? .null : .boolean(!decisive)
        }.folded(operands)
    }

    private mutating func between(_ operand: Node, _ lower: Node, _ upper: Node) -> Operation {
        let all = [operand, lower, upper].map { self.operand($0) }
        let (operand, lower, upper) = (all[0].operation, all[1].operation, all[2].operation)
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            let value = try operand.evaluate(&evaluator)
            let first = try lower.evaluate(&evaluator)
            let last = try upper.evaluate(&evaluator)
            evaluator.leave()
            guard let low = evaluator.order(value, first), let high = evaluator.order(value, last) else {
                return evaluator.mismatch(
                    "Can't compare \(value.typeName) with \(first.typeName) and \(last.typeName)",
                    value,
                    last.isNull ? last : first,
                    isComparison: true
                )
            }
            evaluator.noteOrdered(value, first, all)
            evaluator.noteOrdered(value, last, all)
            return .boolean(low >= 0 && high <= 0)
        }.folded([operand, lower, upper])
    }

    private mutating func membership(_ operand: Node, _ nodes: [TestNode]) -> Operation {
        let operand = self.compile(operand)
        let bindsInput = nodes.contains(where: \.readsInput)
        if bindsInput { self.push(.variable("?")) }
        let tests = nodes.map { UnaryTest(operation: self.compile($0.node), truth: $0.readsInput ? .answer : .value) }
        if bindsInput { self.pop(1) }
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            let mark = evaluator.trail.count
            let value = try operand.evaluate(&evaluator)
            if bindsInput { evaluator.slots.append(value) }
            let answer = try evaluator.passes(value, anyOf: tests)
            if bindsInput { evaluator.slots.removeLast() }
            evaluator.leave()
            if answer == false { evaluator.trail.suspect(mark..<evaluator.trail.count) }
            evaluator.trail.settle(.optional(answer), since: mark)
            if let answer { return .boolean(answer) }
            return evaluator.null("Can't test whether \(value.typeName) is in the list or range", as: nil)
        }.folded([operand] + tests.map(\.operation))
    }
}
