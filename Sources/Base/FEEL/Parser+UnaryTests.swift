/// Unary tests: in the cell of a decision table, and on the right side of `in`.
extension Parser {
    /// Parses the whole source as a cell. There are no tests if every value passes.
    mutating func parseUnaryTests() throws(FEELSyntaxError) -> (tests: [TestNode], isNegated: Bool) {
        let isDash = self.token.kind == .symbol(.minus) && self.token(after: 1).kind == .end
        if isDash || self.token.kind == .end { return ([], false) }
        let isNot = self.token.kind == .name && self.text(self.token) == "not"
        if isNot, self.token(after: 1).kind == .symbol(.openParenthesis) {
            self.position += 2
            let tests = try self.tests()
            try self.expect(.closeParenthesis)
            if self.token.kind == .end { return (tests, true) }
            // The expression continues, as in `not(? = 1) and ? < 5`: this is the function `not`.
            self.position = 0
        }
        let tests = try self.tests()
        guard self.token.kind == .end else { throw self.error("`,` or the end") }
        return (tests, false)
    }

    /// What follows `in`: one test, or several in parentheses.
    mutating func membershipTests() throws(FEELSyntaxError) -> [TestNode] {
        if self.token.kind == .symbol(.openParenthesis) {
            let start = self.position
            self.advance()
            let tests = try self.tests()
            // The parenthesis may open a range, and a single expression in parentheses may continue:
            // `x in (a + b) * 2`.
            if tests.count > 1 || self.token.kind != .symbol(.range) {
                try self.expect(.closeParenthesis)
                if tests.count > 1 || !self.isAfterOperandContinued { return tests }
            }
            self.position = start
        }
        // Within another test, as in the cell `"a" in ?`, only parentheses give `?` a new meaning.
        if self.bound.contains("?") { return [TestNode(node: try self.bareTest(), readsInput: false)] }
        return [try self.test(isBare: true)]
    }

    private mutating func tests() throws(FEELSyntaxError) -> [TestNode] {
        var tests: [TestNode] = []
        repeat { tests.append(try self.test(isBare: false)) } while self.skip(.comma)
        return tests
    }

    /// A test in which `?` is the tested value.
    private mutating func test(isBare: Bool) throws(FEELSyntaxError) -> TestNode {
        let outerUses = self.inputUses
        self.bound.append("?")
        defer {
            self.bound.removeLast()
            self.inputUses = outerUses
        }
        let node = try isBare ? self.bareTest() : self.unaryTest()
        return TestNode(node: node, readsInput: self.inputUses > outerUses)
    }

    /// A test without parentheses, which ends before the next comparison or logical operator.
    private mutating func bareTest() throws(FEELSyntaxError) -> Node {
        try self.comparisonOperator() == nil ? self.arithmetic(level: 0) : self.unaryTest()
    }

    private var isAfterOperandContinued: Bool {
        guard case .symbol(let symbol) = self.token.kind else { return false }
        return [.plus, .minus, .star, .slash, .power, .dot, .openBracket].contains(symbol)
    }

    /// `< x`, `= x` and the like as ranges, or any expression.
    mutating func unaryTest() throws(FEELSyntaxError) -> Node {
        guard let comparison = self.comparisonOperator() else { return try self.expression() }
        try self.enter()
        self.advance()
        let operand = try self.arithmetic(level: 0)
        self.leave()
        return .unaryRange(comparison, operand)
    }
}
