/// A parsed expression, ready to be compiled. Chains of one precedence are flat, so that their length costs no stack.
package indirect enum Node: Sendable {
    case constant(FEELValue)
    /// A temporal literal whose zone must be looked up in the rules of the evaluation.
    case zonedLiteral(FEELValue)
    case variable(String)
    case list([Node])
    case context([ContextEntry])
    case range(start: Node, end: Node, isStartIncluded: Bool, isEndIncluded: Bool)
    case unaryRange(ComparisonOperator, Node)
    case negation(Node)
    case arithmetic(ArithmeticOperator, Node, Node)
    case arithmeticChain(Node, [ArithmeticStep])
    case comparison(ComparisonOperator, Node, Node)
    case conjunction([Node])
    case disjunction([Node])
    case between(Node, lower: Node, upper: Node)
    case membership(Node, [TestNode])
    case instanceOf(Node, FEELType)
    case conditional([ConditionalBranch], otherwise: Node)
    case iteration(IterationNode)
    case quantified(isEvery: Bool, [IteratorNode], condition: Node)
    case postfix(Node, [PostfixStep])
    /// An invocation by name, with the built-in function of that name if there is one.
    case call(String, BuiltinFunction?, CallArguments)
    case function([FEELParameter], body: Node)
    /// An operand with its bytes in the source: those of its base, and then of each postfix step. Only `FEELSyntax`
    /// has these nodes.
    case located(Node, [Range<Int>])
}

package enum ArithmeticOperator: String, Sendable {
    case add = "+"
    case subtract = "-"
    case multiply = "*"
    case divide = "/"
    case power = "**"
}

package struct ArithmeticStep: Sendable {
    package let operation: ArithmeticOperator
    package let operand: Node
}

package struct ContextEntry: Sendable {
    package let key: String
    package let value: Node
}

package struct ConditionalBranch: Sendable {
    package let condition: Node
    package let value: Node
}

package struct IterationNode: Sendable {
    package let iterators: [IteratorNode]
    package let body: Node
    /// True when the body reads the results so far.
    package let usesPartial: Bool
}

package struct IteratorNode: Sendable {
    package let name: String
    package let source: Node
    /// The other end of `first .. last`; nil when `source` is a list.
    package let last: Node?
}

package enum PostfixStep: Sendable {
    case property(String)
    case filter(Node)
    /// A filter that is a whole-number literal.
    case element(Int)
    case invoke(CallArguments)
}

package struct CallArguments: Sendable {
    package let values: [Node]
    /// The parameters' names of a named invocation, else empty.
    package let names: [String]
}

package struct TestNode: Sendable {
    package let node: Node
    /// True when it reads the tested value, as `?`.
    package let readsInput: Bool
}
