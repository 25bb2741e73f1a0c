import HTTPAPI
import JSON

struct FormTrialRequest: APIMessage {
    var content = ""
    var variables = JSONObject()
    var values = JSONObject()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("content", &self.content, .text)
        visitor.defaulted("variables", &self.variables, .trialValues)
        visitor.defaulted("values", &self.values, .trialValues)
    }
}

/// A form that is refused has only `findings`.
struct FormTrialResult: APIMessage {
    var findings: [TrialFinding] = []
    var components: [JSONValue]?
    var isValid: Bool?
    var warnings: [String]?
    var result: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("findings", &self.findings, .list(.message))
        visitor.optional("components", &self.components, .list(.variables))
        visitor.optional("isValid", &self.isValid, .boolean)
        visitor.optional("warnings", &self.warnings, .list(.text))
        visitor.optional("result", &self.result, .text)
        visitor.describe("warnings", after: "result")
    }
}

struct DecisionTrialRequest: APIMessage {
    var content = ""
    var imports: [DecisionTrialImport] = []
    var decisionID: String?
    var variables = JSONObject()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("content", &self.content, .text)
        visitor.defaulted("imports", &self.imports, .list(.message, limit: 100))
        visitor.optional("decisionId", &self.decisionID, .name)
        visitor.defaulted("variables", &self.variables, .trialValues)
    }
}

struct DecisionTrialImport: APIMessage {
    var name = ""
    var content = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("content", &self.content, .text)
    }
}

struct DecisionTrialResult: APIMessage {
    var findings: [TrialFinding] = []
    var warnings: [String]?
    var result: String?
    /// Absent without an evaluation, and null after one that has succeeded.
    var failure: String??
    var matchedRules: [Int64]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("findings", &self.findings, .list(.message))
        visitor.optional("warnings", &self.warnings, .list(.text))
        visitor.optional("result", &self.result, .text)
        visitor.optional("failure", &self.failure, .orNull(.text))
        visitor.optional("matchedRules", &self.matchedRules, .list(.integer))
    }
}

struct TrialFinding: APIMessage {
    var line = 0
    var elementID: String?
    var message = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("line", &self.line, .integer)
        visitor.nullable("elementId", &self.elementID, .text)
        visitor.field("message", &self.message, .text)
    }
}

extension MemberForm<JSONObject> {
    /// What is no object counts as absent.
    fileprivate static var trialValues: Self {
        MemberForm<JSONValue>.variables.converted({ $0.objectValue }, { .object($0) }).checked { body, name in
            guard let bytes = body.json(name) else { return nil }
            if let object = (try? JSONParser.parse(bytes))?.objectValue { return object }
            throw Problem.invalid("'\(name)' must be a JSON object")
        }
    }
}
