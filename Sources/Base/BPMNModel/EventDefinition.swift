/// How a timer states its due date.
package enum TimerKind: String, Hashable, Sendable {
    case date
    case duration
    case cycle
}

/// A timer event definition.
package struct TimerDefinition: Hashable, Sendable {
    package var kind: TimerKind
    package var expression: ModelExpression

    package init(kind: TimerKind, expression: ModelExpression) {
        self.kind = kind
        self.expression = expression
    }
}

/// A message that an element waits for.
package struct MessageDefinition: Hashable, Sendable {
    package var name: ModelExpression
    /// Absent only on start events of a process.
    package var correlationKey: ModelExpression?

    package init(name: ModelExpression, correlationKey: ModelExpression?) {
        self.name = name
        self.correlationKey = correlationKey
    }
}

/// An error that is thrown or caught.
package struct ErrorDefinition: Hashable, Sendable {
    /// Nil on a catch event catches every code.
    package var code: ModelExpression?

    package init(code: ModelExpression?) {
        self.code = code
    }
}

/// An escalation that is thrown or caught.
package struct EscalationDefinition: Hashable, Sendable {
    /// Nil on a catch event catches every code.
    package var code: ModelExpression?

    package init(code: ModelExpression?) {
        self.code = code
    }
}

/// A signal that is broadcast or waited for.
package struct SignalDefinition: Hashable, Sendable {
    package var name: ModelExpression

    package init(name: ModelExpression) {
        self.name = name
    }
}

/// A condition that is waited for (`zeebe:conditionalFilter`).
package struct ConditionalDefinition: Hashable, Sendable {
    /// What can happen to a variable that the condition reads.
    package enum Change: String, Hashable, Sendable, CaseIterable {
        case create
        case update
    }

    package var condition: ModelExpression
    /// The variables whose changes count; empty for all that the condition reads.
    package var variableNames: [String]
    package var changes: Set<Change>

    package init(
        condition: ModelExpression,
        variableNames: [String] = [],
        changes: Set<Change> = Set(Change.allCases)
    ) {
        self.condition = condition
        self.variableNames = variableNames
        self.changes = changes
    }
}

/// One end of a link: the flow continues from the throw event at the catch event of the same name.
package struct LinkDefinition: Hashable, Sendable {
    package var name: String

    package init(name: String) {
        self.name = name
    }
}

/// Several events that are waited for at one place.
package struct MultipleDefinition: Hashable, Sendable {
    package var parts: [EventDefinition]
    /// Whether all of them have to happen; otherwise the first one is enough.
    package var isParallel: Bool

    package init(parts: [EventDefinition], isParallel: Bool) {
        self.parts = parts
        self.isParallel = isParallel
    }
}

/// What an event throws or waits for; an event without one is a none event.
package enum EventDefinition: Hashable, Sendable {
    case timer(TimerDefinition)
    case message(MessageDefinition)
    case error(ErrorDefinition)
    case escalation(EscalationDefinition)
    case signal(SignalDefinition)
    case compensation(CompensationDefinition)
    /// Cancels a transaction.
    case cancel
    case link(LinkDefinition)
    case conditional(ConditionalDefinition)
    case multiple(MultipleDefinition)
    case terminate
}

extension EventDefinition {
    /// Whether its throw event completes without waiting.
    package var passesWhenThrown: Bool {
        switch self {
        case .terminate, .signal, .escalation, .link: true
        case .timer, .message, .error, .conditional, .multiple, .compensation, .cancel: false
        }
    }

    /// Whether throwing it ends the enclosing scope.
    package var endsScope: Bool {
        switch self {
        case .terminate, .cancel: true
        default: false
        }
    }

    /// The definitions that it is made of: itself, unless there are several.
    package var parts: [EventDefinition] { if case .multiple(let multiple) = self { multiple.parts } else { [self] } }

    /// Whether its catch event completes without waiting.
    package var passesWhenCaught: Bool { if case .link = self { true } else { false } }
}

extension EventDefinition {
    /// The name of a message or signal; nil for other events.
    package var publishedName: ModelExpression? {
        switch self {
        case .message(let message): message.name
        case .signal(let signal): signal.name
        default: nil
        }
    }
}

extension Element {
    /// Whether all of its events must occur before it triggers (`parallelMultiple`).
    package var waitsForAll: Bool { if case .multiple(let multiple)? = event { multiple.isParallel } else { false } }

    /// The individual event definitions of an event, or the message of a receive task.
    package var eventParts: [EventDefinition] { message.map { [.message($0)] } ?? event?.parts ?? [] }
}
