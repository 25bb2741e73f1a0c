/// What an ad-hoc sub-process begins with and when it ends (`zeebe:adHoc`, BPMN 2.0.2, clause 10.3.5).
package struct AdHocDefinition: Hashable, Sendable {
    /// Gives the ids of the elements to begin with; nil for none.
    package var activeElements: ModelExpression?
    package var output: LoopOutput?
    /// Ends the sub-process when it holds; asked each time something inside has come to its end.
    package var completionCondition: ModelExpression?
    /// Whether what is still active is terminated then, or waited for.
    package var cancelsRemaining: Bool
    /// Whether one inner instance ends before the next begins.
    package var isSequential: Bool

    package init(
        activeElements: ModelExpression? = nil,
        output: LoopOutput? = nil,
        completionCondition: ModelExpression? = nil,
        cancelsRemaining: Bool = true,
        isSequential: Bool = false
    ) {
        self.activeElements = activeElements
        self.output = output
        self.completionCondition = completionCondition
        self.cancelsRemaining = cancelsRemaining
        self.isSequential = isSequential
    }
}

/// What a model says about an element of an ad-hoc sub-process, for whoever chooses among them.
package struct ElementNotes: Hashable, Sendable {
    package var documentation: String?
    /// `zeebe:properties` in model order; names are unique.
    package var properties: [TaskHeader] = []

    package init() {}
}
