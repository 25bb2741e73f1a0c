import HTTPAPI
import ProcessEngine

struct VariableChangeRequest: APIMessage {
    var variables = VariableDocument()
    var reason: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("variables", &self.variables, .document(isRequired: true))
        visitor.optional("reason", &self.reason, .text)
    }
}

struct RepetitionRequest: APIMessage {
    var elementID = ""
    var reason: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("elementId", &self.elementID, .name)
        visitor.optional("reason", &self.reason, .text)
    }
}

struct RewindRequest: APIMessage {
    var elementID = ""
    var compensates = false
    var reason: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("to", &self.elementID, .name)
        visitor.defaulted("compensate", &self.compensates, .boolean)
        visitor.optional("reason", &self.reason, .text)
    }
}

struct RebindingRequest: APIMessage {
    var elementID = ""
    var provider: String?
    var reason: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("elementId", &self.elementID, .name)
        visitor.optional("provider", &self.provider, .name.checked { try $0.has($1) ? $0.requiredString($1) : nil })
        visitor.optional("reason", &self.reason, .text)
    }
}

/// Ends an instance or a region.
struct TerminationRequest: APIMessage {
    var compensates: Bool?
    var reason: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("compensate", &self.compensates, .boolean)
        visitor.optional("reason", &self.reason, .text)
    }
}

/// What becomes of a step whose outcome is unknown.
struct IncidentOutcomeRequest: APIMessage {
    private static let actions = ["REPEAT", "CONTINUE"]

    var action = ""
    var variables: VariableDocument?

    mutating func fields(_ visitor: inout MessageVisitor) {
        let action = MemberForm<String>.words(Self.actions).checked { body, name in
            if let word = try body.word(name, of: Self.actions) { return word }
            throw Problem.invalid("'action' is missing. Send REPEAT or CONTINUE")
        }
        visitor.field("action", &self.action, action)
        visitor.optional("variables", &self.variables, .document())
    }
}
