import FEEL

/// Operators, and unary tests.
extension Walk {
    mutating func operation(_ node: Node) -> StaticType {
        switch node {
        case .negation(let inner):
            let kinds = self.require([.number, .duration], of: inner).kinds
            return StaticType(kinds.intersection([.number, .duration]))
        case .arithmetic(let sign, let left, let right):
            return self.apply(sign.rawValue, self.operand(left), self.operand(right)).type
        case .arithmeticChain(let first, let steps):
            var result = self.operand(first)
            for step in steps { result = self.apply(step.operation.rawValue, result, self.operand(step.operand)) }
            return result.type
        case .range(let start, let end, _, _):
            let first = self.operand(start)
            let last = self.operand(end)
            return .range(of: self.compare(.less, first, last) ? first.type.union(last.type) : .any)
        case .unaryRange(_, let bound):
            if case .constant(.number) = bound.bare { self.checkCommas(after: self.range(of: bound), isBound: true) }
            return .range(of: self.type(of: bound))
        default:
            self.condition(node)
            return StaticType(.boolean)
        }
    }

    private mutating func condition(_ node: Node) {
        switch node {
        case .comparison(let comparison, let left, let right):
            self.checkDiffer(left, right, in: node)
            self.compare(comparison, self.operand(left), self.operand(right))
        case .conjunction(let operands), .disjunction(let operands):
            for operand in operands { self.require(.boolean, of: operand) }
        case .between(let value, let lower, let upper):
            let tested = self.operand(value)
            for bound in [lower, upper] { self.compare(.less, tested, self.operand(bound)) }
        case .membership(let value, let tests): self.test(self.operand(value), against: tests)
        case .instanceOf(let value, _):
            _ = self.type(of: value)
            self.tested.insert(self.text(self.range(of: value)))
        default: break
        }
    }

    mutating func test(_ tested: Operand, against tests: [TestNode]) {
        self.frames.append(.variable("?", tested.type))
        defer { self.frames.removeLast() }
        for test in tests {
            var wanted = self.operand(test.node)
            if wanted.type.kinds == .list || wanted.type.kinds == .range { wanted.type = wanted.type.element }
            // A truth value may be the answer itself, and lists and ranges may hold more of them.
            guard !test.readsInput, wanted.type.kinds.isDisjoint(with: [.boolean, .list, .range]),
                tested.type.kinds.isDisjoint(with: [.list, .range])
            else { continue }
            self.compare(.equal, tested, wanted)
        }
    }

    @discardableResult
    mutating func require(_ kinds: StaticType.Kinds, of node: Node) -> StaticType {
        let found = self.operand(node)
        guard !found.type.mayBe(kinds) else { return found.type }
        self.mismatch("\(self.describe(found)), but \(kinds.phrase) is needed here.", found, wanted: kinds)
        return .any
    }

    private mutating func apply(_ sign: String, _ left: Operand, _ right: Operand) -> Operand {
        let start = left.range?.lowerBound ?? 0
        let range = start..<max(start, right.range?.upperBound ?? start)
        guard !left.type.kinds.isEmpty, !right.type.kinds.isEmpty else { return Operand(type: .any, range: range) }
        let result = Samples.result(of: sign, left.type.kinds, right.type.kinds)
        if result.isEmpty {
            self.mismatch("'\(sign)' gives null", sign: sign, left, right)
        } else {
            self.noteDifferences(of: sign, left, right, at: range)
        }
        return Operand(type: result.isEmpty ? .any : StaticType(result), range: range)
    }

    /// - Returns: whether they can be compared.
    @discardableResult
    private mutating func compare(_ comparison: ComparisonOperator, _ left: Operand, _ right: Operand) -> Bool {
        let sign = comparison == .equal || comparison == .notEqual ? "=" : "<"
        guard !left.type.kinds.isEmpty, !right.type.kinds.isEmpty,
            Samples.result(of: sign, left.type.kinds, right.type.kinds).isEmpty
        else { return true }
        let outcome = comparison == .notEqual ? "gives null" : "is never true"
        self.mismatch("The comparison \(outcome)", sign: sign, left, right)
        return false
    }

    // MARK: Findings

    func describe(_ operand: Operand) -> String {
        "\(operand.range.map { excerpt(self.text($0)) } ?? "the input") is \(operand.type.kinds.phrase)"
    }

    private mutating func mismatch(_ consequence: String, sign: String, _ left: Operand, _ right: Operand) {
        let known = [left, right].filter { $0.type.kinds != .all }
        let message = "\(consequence), because \(known.map(self.describe).joined(separator: " and "))."
        for operand in known where operand.type.kinds == .list { return self.mismatch(message, operand, wanted: []) }
        // What is wrong is mostly a text, unless texts are being joined.
        let isRight = left.range == nil || right.type.kinds == .string || left.type.kinds == .all
        let culprit = isRight ? right : left
        let other = isRight ? left : right
        if sign == "+", culprit.type.kinds == .string, other.type.kinds.isDisjoint(with: .duration),
            let text = self.literalText(culprit)
        {
            // As in `today() + "P1D"`.
            if text.hasPrefix("P"), other.type.kinds.isSubset(of: .temporal) {
                return self.mismatch(message, culprit, wanted: .duration)
            }
            return self.mismatch(message, other, wanted: .string)
        }
        var wanted = other.type.kinds == .all ? .number : other.type.kinds
        if sign == "+" || sign == "-", !wanted.isDisjoint(with: .temporal), wanted.isSubset(of: .temporal) {
            wanted = wanted.isSubset(of: .duration) || sign == "-" && culprit.type.kinds == .string ? .date : .duration
        }
        self.mismatch(message, culprit, wanted: wanted)
    }

    /// Suggests the conversion, if there is one.
    mutating func mismatch(
        _ message: String,
        _ culprit: Operand,
        wanted: StaticType.Kinds,
        code: FEELFinding.Code = .typeMismatch
    ) {
        let range = culprit.range ?? self.bytes.indices
        let conversions: [(kinds: StaticType.Kinds, function: String)] = [
            (.number, "number"), (.date, "date"), (.dateTime, "date and time"), (.time, "time"),
            (.duration, "duration"),
        ]
        var suggestion: String?
        if let text = self.literalText(culprit), wanted.contains(.number) || wanted.contains(.boolean) {
            let isValue = wanted.contains(.number) ? Double(text)?.isFinite == true : Bool(text) != nil
            suggestion = isValue ? text : nil
        } else if culprit.type.kinds == .string {
            suggestion = conversions.first { !wanted.isDisjoint(with: $0.kinds) }.map {
                "\($0.function)(\(self.text(range)))"
            }
        } else if wanted == .string, culprit.type.kinds.isSubset(of: [.number, .boolean, .temporal]) {
            suggestion = "string(\(self.text(range)))"
        }
        let isList = culprit.type.kinds == .list
        let general = isList ? "Take one element, as in list[1], or use 'list contains'." : "Correct the expression."
        let advice = suggestion.map { "Write \(excerpt($0))." } ?? general
        let sentence = message.prefix(1).uppercased() + message.dropFirst()
        self.add(FEELFinding(code, range: range, sentence, advice: advice, suggestion: suggestion))
    }

    /// What is between the quotes, if the operand is a string literal.
    private func literalText(_ operand: Operand) -> String? {
        guard let text = operand.range.map(self.text), text.count > 1, text.hasPrefix("\""), text.hasSuffix("\""),
            case let inside = text.dropFirst().dropLast(), !inside.contains("\"")
        else { return nil }
        return String(inside)
    }
}
