/// Syntax trees in which every operand knows its place in the source, for tools that read expressions.
package enum FEELSyntax {
    package static func expression(
        _ source: String,
        limits: FEELLimits,
        names: FEELNames?
    ) throws(FEELSyntaxError) -> Node {
        var parser = try Parser(source, limits, known: names)
        parser.locates = true
        return try parser.parseAll()
    }

    /// The tests of a cell; none if every value passes.
    package static func unaryTests(
        _ source: String,
        limits: FEELLimits,
        names: FEELNames?
    ) throws(FEELSyntaxError) -> [TestNode] {
        var parser = try Parser(source, limits, known: names)
        parser.locates = true
        return try parser.parseUnaryTests().tests
    }
}
