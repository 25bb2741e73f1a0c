/// The loop characteristics of an activity (BPMN 2.0.2, clause 10.3.8).
package struct LoopDefinition: Hashable, Sendable {
    package enum Repetition: Hashable, Sendable {
        /// Once for each item of a list.
        case collection(ModelExpression)
        /// A number of times.
        case cardinality(ModelExpression)
        /// As long as a condition holds, if there is one, and at most `maximum` times; one after the other.
        case condition(ModelExpression?, isTestedBefore: Bool, maximum: Int32?)
    }

    package var repetition: Repetition
    /// Whether one inner instance ends before the next begins.
    package var isSequential: Bool
    /// How many inner instances of a parallel loop are active at most; nil for all.
    package var concurrency: Int32?
    /// The local variable that holds the current item.
    package var inputElement: String?
    package var output: LoopOutput?
    /// Ends the loop early when it is true; evaluated each time an inner instance completes.
    package var completionCondition: ModelExpression?
    /// What is thrown when inner instances complete.
    package var events: [LoopEvent]

    package init(
        _ repetition: Repetition,
        isSequential: Bool = false,
        inputElement: String? = nil,
        output: LoopOutput? = nil,
        completionCondition: ModelExpression? = nil,
        events: [LoopEvent] = []
    ) {
        self.repetition = repetition
        self.isSequential = isSequential
        self.inputElement = inputElement
        self.output = output
        self.completionCondition = completionCondition
        self.events = events
    }
}

/// An event that a loop throws by itself (BPMN 2.0.2, clause 10.3.8, `behavior`).
package struct LoopEvent: Hashable, Sendable {
    package enum Occasion: Hashable, Sendable {
        /// Each inner instance that completes.
        case each
        /// The first one.
        case first
        /// Each after which a condition holds.
        case when(ModelExpression)
    }

    package var occasion: Occasion
    /// A signal or an escalation.
    package var event: EventDefinition

    package init(_ occasion: Occasion, _ event: EventDefinition) {
        self.occasion = occasion
        self.event = event
    }
}

/// How the results of a loop's inner instances are collected.
package struct LoopOutput: Hashable, Sendable {
    /// The variable that receives the list of results.
    package var collection: String
    /// What each inner instance adds to it.
    package var element: ModelExpression
    /// The variable from which `element` reads, if it does nothing else, or a tool's result. Each inner instance has
    /// its own.
    package var variable: String?

    package init(collection: String, element: ModelExpression, variable: String? = nil) {
        self.collection = collection
        self.element = element
        self.variable = variable
    }
}
