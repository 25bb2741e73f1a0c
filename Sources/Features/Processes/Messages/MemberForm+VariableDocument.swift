package import HTTPAPI
package import JSON
package import ProcessEngine

extension MemberForm<VariableDocument> {
    /// Variables for the engine. A request's values are not parsed, so that they keep the form that is stored.
    package static func document(isRequired: Bool = false) -> Self {
        MemberForm<JSONValue>.variables.converted({ VariableDocument(given: $0) }, { $0.asGiven })
            .checked { try $0.variables($1, isRequired: isRequired) }
    }
}

extension VariableDocument {
    /// The members of an object that a client is about to send.
    package init(given object: JSONValue) {
        self.init((object.objectValue?.members ?? []).map { .init(name: $0.key, value: $0.value.serialized()) })
    }

    fileprivate var asGiven: JSONValue {
        var object = JSONObject()
        for entry in self.entries {
            let value = try? JSONParser.parse(entry.value, limits: JSONLimits(depth: JSONLimits.deepest))
            object.set(entry.name, value ?? .null)
        }
        return .object(object)
    }
}
