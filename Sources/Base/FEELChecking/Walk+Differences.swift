import FEEL

/// What is right, but has another result in Camunda 8. docs/reference/feel.md lists all known differences; these are
/// the ones that show in an expression, and that a working model may rely on.
extension Walk {
    private static let roundings = [
        "decimal", "floor", "ceiling", "round up", "round down", "round half up", "round half down",
    ]
    /// In Camunda, their first argument must be a list.
    private static let listFunctions = [
        "append", "count", "distinct values", "duplicate values", "flatten", "index of", "insert before",
        "list contains", "remove", "reverse", "sort", "string join", "sublist",
    ]

    private mutating func note(_ range: Range<Int>, _ difference: String, advice: String) {
        guard let known = self.differences, known.count < Self.findingLimit else { return }
        let message = "\(excerpt(self.text(range))) \(difference)."
        guard !known.contains(where: { $0.message == message }) else { return }
        self.differences?.append(FEELFinding(.differsFromCamunda, range: range, message, advice: advice))
    }

    // MARK: Operators

    mutating func noteDifferences(of sign: String, _ left: Operand, _ right: Operand, at range: Range<Int>) {
        guard self.differences != nil else { return }
        func isFraction(_ operand: Operand) -> Bool {
            operand.range.flatMap { Decimal(self.text($0)) }?.isInteger == false
        }
        if sign == "/", right.isDuration {
            let advice = "For a whole number, write round down(…, 0)."
            self.note(range, "keeps its fraction here, and is cut to a whole number in Camunda 8", advice: advice)
        }
        if sign == "*", left.isDuration && isFraction(right) || right.isDuration && isFraction(left) {
            let advice = "Check that the exact product is what you mean."
            self.note(range, "is exact here, and Camunda 8 cuts the factor to a whole number", advice: advice)
        }
    }

    mutating func noteDifferences(of step: PostfixStep, on owner: Operand) {
        guard self.differences != nil, let range = owner.range else { return }
        switch step {
        case .element, .filter: self.noteSingle(owner)
        case .property("timezone") where self.text(range) == "now()": self.noteZone(range)
        default: break
        }
    }

    /// The operand stands where a list is expected.
    mutating func noteSingle(_ operand: Operand) {
        guard let range = operand.range, !operand.type.mayBe([.list, .range]) else { return }
        let difference = "counts as a list of one here, and gives null in Camunda 8"
        self.note(range, difference, advice: "Put it in square brackets if you mean a list.")
    }

    private mutating func noteZone(_ range: Range<Int>) {
        let advice = #"Name the zone, as in date and time(now(), "Europe/Berlin")."#
        self.note(range, "has no named zone here, and that of the server in Camunda 8", advice: advice)
    }

    // MARK: Literals

    mutating func noteRepeated(_ entry: ContextEntry) {
        let difference =
            "is a second value for the key \(excerpt(entry.key)). Camunda 8 takes it; here the context is null"
        self.note(self.range(of: entry.value), difference, advice: "Remove one of the two.")
    }

    mutating func noteEscapes(at place: Range<Int>) {
        guard self.differences != nil else { return }
        var isEscaped = false
        for byte in self.bytes[place] {
            if isEscaped, "uU".utf8.contains(byte) {
                let difference = #"has a \u, which is one character here and stays as it is in Camunda 8"#
                self.note(place, difference, advice: "Write the character itself, or double the backslash.")
            } else if isEscaped, "bf".utf8.contains(byte) {
                let difference = #"has a \b or \f, which stays as it is here and is one character in Camunda 8"#
                self.note(place, difference, advice: "In a regular expression, double the backslash.")
            }
            isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
        }
    }

    // MARK: Functions

    mutating func noteDifferences(
        of builtin: BuiltinFunction,
        _ arguments: CallArguments,
        _ operands: [Operand],
        at place: Range<Int>
    ) {
        guard self.differences != nil, let first = operands.first, let parameters = builtin.parameters(of: arguments)
        else { return }
        for (operand, parameter) in zip(operands, parameters) where operand.type.kinds == .list {
            let takesList =
                builtin.signatures.contains(where: \.isVariadic) || ["entries", "list"].contains(parameter.name)
                || StaticType.Kinds(signature: parameter.types).contains(.list)
            guard let range = operand.range, !takesList, builtin.takesElement(for: parameter.name) else { continue }
            let difference = "is a list. Here '\(builtin.name)' takes its only element, and in Camunda 8 it gives null"
            self.note(range, difference, advice: "Take the element with [1].")
        }
        guard arguments.names.isEmpty else { return }
        if Self.listFunctions.contains(builtin.name), builtin.name != "count" || operands.count == 1 {
            self.noteSingle(first)
        }
        switch builtin.name {
        // These cut a quotient themselves.
        case "floor", "round down":
            self.differences?.removeAll { $0.range == first.range && first.type.kinds == .number }
        case "string", "to json":
            self.noteText(of: arguments.values[0], first, isJSON: builtin.name != "string", at: place)
        default: self.noteLiterals(of: builtin.name, arguments.values, at: place)
        }
    }

    private mutating func noteText(of node: Node, _ operand: Operand, isJSON: Bool, at place: Range<Int>) {
        if !isJSON, case .call("now", _, _) = node.bare { self.noteZone(self.range(of: node)) }
        if isJSON, operand.isDuration {
            let difference = "writes days as days here, and as hours in Camunda 8"
            self.note(place, difference, advice: "Check that the reader takes both.")
        }
        guard operand.type.mayBe(.number), self.keepsZeros(node, countsRounding: isJSON) else { return }
        let advice = "For a fixed number of places, write string(decimal(…, 2))."
        self.note(place, "has no trailing zeros here, and may have some in Camunda 8", advice: advice)
    }

    /// Whether Camunda's text of a number may end in zeros that Thalweg's lacks.
    private func keepsZeros(_ node: Node, countsRounding: Bool) -> Bool {
        let signs: [ArithmeticOperator]
        let operands: [Node]
        switch node.bare {
        case .constant(.number):
            let text = self.text(self.range(of: node))
            return text.contains(".") && (countsRounding || text.hasSuffix("0"))
        case .call(let name, _, let arguments):
            guard countsRounding, Self.roundings.contains(name), arguments.values.count > 1 else { return false }
            return self.text(self.range(of: arguments.values[1])) != "0"
        case .arithmetic(let sign, let left, let right):
            signs = [sign]
            operands = [left, right]
        case .arithmeticChain(let first, let steps):
            signs = steps.map(\.operation)
            operands = [first] + steps.map(\.operand)
        default: return false
        }
        return signs.contains(.multiply) || operands.contains { self.keepsZeros($0, countsRounding: true) }
    }

    private mutating func noteLiterals(of name: String, _ values: [Node], at place: Range<Int>) {
        guard values.count > 1, let last = values.last else { return }
        if name == "substring", case .constant(.number(let start)) = values[1].bare, start.isZero {
            self.note(place, "is null here, and an empty text in Camunda 8", advice: "Positions count from 1.")
        }
        if ["matches": 3, "replace": 4][name] == values.count, case .constant(.string(let flags)) = last.bare,
            !flags.allSatisfy("ismxq".contains)
        {
            let difference = "has an unknown flag, which gives null here and is ignored in Camunda 8"
            self.note(self.range(of: last), difference, advice: "Use only i, s, m, x and q.")
        }
        guard name == "split", case .constant(.string(let pattern)) = last.bare,
            let test = try? FEELExpression(#"matches("", pattern)"#),
            let result = try? test.evaluate(
                FEELContext([("pattern", .string(pattern))]),
                environment: Samples.environment
            ),
            result.value == .boolean(true)
        else { return }
        let difference = "splits at an empty text, which makes empty parts in Camunda 8 but not here"
        self.note(place, difference, advice: "Check what reads the parts.")
    }
}

extension Walk.Operand {
    fileprivate var isDuration: Bool { !self.type.kinds.isEmpty && self.type.kinds.isSubset(of: .duration) }
}
