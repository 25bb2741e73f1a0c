/// The settings of an ad-hoc sub-process (`zeebe:adHoc`, BPMN 2.0.2, clause 10.3.5).
package struct AdHocDefinition: Hashable, Sendable {
    /// The IDs of the elements to activate first; nil for none.
    package var activeElements: ModelExpression?
    package var output: LoopOutput?
    /// Completes the sub-process when it is true; evaluated each time an inner element completes.
    package var completionCondition: ModelExpression?
    /// Whether active elements are then terminated rather than awaited.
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

/// Describes an element of an ad-hoc sub-process to the worker that chooses among them.
package struct ElementNotes: Hashable, Sendable {
    package var documentation: String?
    /// `zeebe:properties` in model order; names are unique.
    package var properties: [TaskHeader] = []

    package init() {}
}
