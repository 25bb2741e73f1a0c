package import HTTPAPI
package import ProcessEngine

/// What the retries of one run and of many have in common.
package struct RunRetryOptions: APIMessage {
    package var inputs: VariableDocument?
    package var reason: String?
    package var accepted: [String]?

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("variables", &self.inputs, .document())
        visitor.optional("reason", &self.reason, .text)
        visitor.optional("accept", &self.accepted, .list(.name, limit: 100))
    }
}

package struct RunRetryRequest: APIMessage {
    package var options = RunRetryOptions()
    package var definitionKey: Key?

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        self.options.fields(&visitor)
        visitor.optional("processDefinitionKey", &self.definitionKey, .key)
    }
}

package struct RetriedRun: APIMessage {
    package var changeKey = Key(0)
    package var summary = ""
    package var skippedElementIDs: [String] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("changeKey", &self.changeKey, .key)
        visitor.field("summary", &self.summary, .text)
        visitor.field("skippedElementIds", &self.skippedElementIDs, .list(.text))
    }
}

package struct BundleRetryRequest: APIMessage {
    package var options = RunRetryOptions()
    package var after: Key?

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        self.options.fields(&visitor)
        visitor.optional("after", &self.after, .key)
    }
}

package struct BundleRetryPage: APIMessage {
    package var items: [BundleRetryOutcome] = []
    package var next: Key?

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.nullable("next", &self.next, .key)
    }
}

package struct BundleRetryOutcome: APIMessage {
    package var instanceKey = ""
    package var summary: String?
    package var error: String?

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processInstanceKey", &self.instanceKey, .keyText)
        visitor.nullable("summary", &self.summary, .text)
        visitor.nullable("error", &self.error, .text)
    }
}
