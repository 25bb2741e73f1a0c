import BPMNModel

/// Errors and escalations, which propagate outwards until an event catches their code.
extension ModelBuilder {
    /// How one of the two is written in a model.
    private struct CodedKind {
        /// The name of the root element that holds the code.
        let name: String
        /// With its article.
        let phrase: String
        let missing: ValidationRule
        let code: ValidationRule

        var reference: String { self.name + "Ref" }
        var attribute: String { self.name + "Code" }

        static let error = CodedKind(name: "error", phrase: "an error", missing: .errorMissing, code: .errorCode)
        static let escalation = CodedKind(
            name: "escalation",
            phrase: "an escalation",
            missing: .escalationMissing,
            code: .escalationCode
        )
    }

    mutating func readErrorEvent(_ context: inout ElementContext, _ node: Int) {
        let isThrown = context.element.kind.isThrowing
        context.element.event = self.code(.error, of: node, isThrown: isThrown)
            .map { .error(ErrorDefinition(code: $0)) }
        if isThrown {
            self.refuseOutputs(of: context)
        } else if !context.element.isInterrupting {
            self.reportNotInterrupting(context)
        }
    }

    mutating func readEscalationEvent(_ context: inout ElementContext, _ node: Int) {
        let isThrown = context.element.kind.isThrowing
        context.element.event = self.code(.escalation, of: node, isThrown: isThrown)
            .map { .escalation(EscalationDefinition(code: $0)) }
    }

    private mutating func reportNotInterrupting(_ context: ElementContext) {
        if context.place == .eventSubProcess {
            return self.report(
                .startEventNotInterrupting,
                at: context.node,
                "An error start event must interrupt, but this one has isInterrupting=\"false\".",
                advice: "Remove the attribute: a caught error always ends what is around the event sub-process."
            )
        }
        self.report(
            .boundaryEventNotInterrupting,
            at: context.node,
            "An error boundary event must interrupt, but this one has cancelActivity=\"false\".",
            advice: "Remove the attribute: a caught error always ends the activity."
        )
    }

    /// The code that an event throws or catches.
    ///
    /// - Returns: `.some(nil)` for a catch-all event; nil if a finding was reported.
    private mutating func code(_ kind: CodedKind, of node: Int, isThrown: Bool) -> ModelExpression?? {
        guard let reference = self.reference(kind.reference, of: node) else {
            if !isThrown { return .some(nil) }
            self.report(
                kind.missing,
                at: node,
                "The reference to \(kind.phrase) is missing.",
                advice: "Choose the \(kind.name) to throw."
            )
            return nil
        }
        guard let root = self.roots[kind.name]?[reference] else {
            self.reportDangling(kind.reference, reference, kind: "\(kind.phrase) of this file", at: node)
            return nil
        }
        let code = self.readCode(kind, of: root)
        switch code {
        case nil where isThrown:
            self.reportCode(kind, at: node, expected: "\(kind.phrase) with a code to throw", got: "none")
            return nil
        case .feel? where !isThrown:
            self.reportCode(kind, at: node, expected: "a written-out \(kind.name) code to catch", got: "an expression")
            return nil
        default:
            return .some(code)
        }
    }

    private mutating func readCode(_ kind: CodedKind, of root: Int) -> ModelExpression? {
        if let known = self.readCodes[root] { return known }
        let code = self.expression(kind.attribute, of: root)
        self.readCodes[root] = .some(code)
        return code
    }

    private mutating func reportCode(_ kind: CodedKind, at node: Int, expected: String, got: String) {
        self.report(
            kind.code,
            at: node,
            "This needs \(expected), but has \(got).",
            advice: "Set '\(kind.attribute)' of the \(kind.name)."
        )
    }

    /// Of two events for one code, one would never be triggered.
    mutating func checkCodesDiffer(among events: [Int], on place: String, of kinds: String) {
        var errors: Set<ErrorDefinition> = []
        var escalations: Set<EscalationDefinition> = []
        for (event, part) in self.parts(of: events) {
            let (rule, kind, code): (ValidationRule, CodedKind, ModelExpression?)
            switch part {
            case .error(let error):
                if errors.insert(error).inserted { continue }
                (rule, kind, code) = (.errorDuplicate, .error, error.code)
            case .escalation(let escalation):
                if escalations.insert(escalation).inserted { continue }
                (rule, kind, code) = (.escalationDuplicate, .escalation, escalation.code)
            default: continue
            }
            let got = code.map { "the code \(quoted($0.text))" } ?? "an event for all codes"
            self.report(
                rule,
                at: self.draft.elementNodes[event],
                "The same \(kind.name) is caught twice on \(place): \(got).",
                advice: "Keep one of the \(kinds)."
            )
        }
    }

    /// Tasks throw escalations only through their loop's events.
    mutating func checkEscalations(of host: Int, among events: [Int]) {
        let kind = self.draft.elements[host].kind
        if kind.traits.hasChildren || kind == .callActivity { return }
        let throwsByLoop = self.draft.elements[host].loop?.events.contains {
            if case .escalation = $0.event { true } else { false }
        }
        if throwsByLoop ?? false { return }
        for (event, part) in self.parts(of: events) {
            guard case .escalation = part else { continue }
            self.report(
                .boundaryEventAttachment,
                at: self.draft.elementNodes[event],
                "An escalation can be caught on a sub-process or a call activity, but not on \(kind.phrase).",
                advice: "Attach the event to what throws the escalation, or throw an error."
            )
        }
    }
}
