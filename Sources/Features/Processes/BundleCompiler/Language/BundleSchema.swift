import JSON
package import JobSchema

/// The JSON Schema of bundles, for editors. It knows keys and forms; names and expressions are left to the compiler.
package enum BundleSchema {
    /// Draft 7, which editors know best.
    package static func text(jobs: [JobDeclaration]) -> [UInt8] {
        let step = Self.step(Vocabulary(jobs: jobs))
        let head: KeyValuePairs<String, JSONValue> = [
            "$schema": .string("http://json-schema.org/draft-07/schema#"), "title": .string("Thalweg bundle"),
        ]
        var schema = Self.joined(JSONValue(members: head), Self.schema(of: Vocabulary.bundle))
        schema = Self.joined(schema, JSONValue(members: ["definitions": JSONValue(members: ["step": step])]))
        return schema.serializedPretty() + [UInt8(ascii: "\n")]
    }

    /// Each key is described once; the alternatives only say which go together.
    private static func step(_ vocabulary: Vocabulary) -> JSONValue {
        var fields: [Field] = []
        for field in vocabulary.actions.flatMap(\.fields) where !fields.contains(where: { $0.name == field.name }) {
            fields.append(Field(field.name, field.shape, field.about))
        }
        let alternatives = vocabulary.actions.map { action in
            JSONValue(members: [
                "required": Self.texts([action.name] + action.companions.requirements.joined()),
                "propertyNames": JSONValue(members: ["enum": Self.texts(action.fields.map(\.name))]),
            ])
        }
        let pattern = "^[a-z][a-z0-9_]*[.][a-z][A-Za-z0-9_]*$"
        let more = JSONValue(members: [
            "patternProperties": JSONValue(members: [pattern: JSONValue(members: [:])]),
            "anyOf": .array(alternatives + [Self.pluginStep(pattern)]),
        ])
        return Self.joined(Self.schema(of: .object(fields)), more)
    }

    /// A step with a key that matches the pattern.
    private static func pluginStep(_ pattern: String) -> JSONValue {
        let companions = JSONValue(members: [
            "enum": Self.texts(Vocabulary.pluginAction("").fields.map(\.name).filter { !$0.isEmpty })
        ])
        let names = JSONValue(members: [
            "anyOf": .array([companions, JSONValue(members: ["pattern": .string(pattern)])])
        ])
        return JSONValue(members: ["propertyNames": names, "not": JSONValue(members: ["propertyNames": companions])])
    }

    private static func schema(of shape: Shape) -> JSONValue {
        switch shape {
        case .anything: return JSONValue(members: [:])
        case .text: return JSONValue(members: ["type": Self.texts(["string", "number", "boolean"])])
        case .boolean: return Self.typed("boolean", [:])
        case .integer(let range): return Self.typed("integer", Self.bounds(range))
        case .number(let range): return Self.typed("number", Self.bounds(range))
        case .pattern(let pattern):
            let text = Self.typed("string", ["pattern": .string(pattern.regularExpression)])
            guard !pattern.completions.isEmpty else { return text }
            return JSONValue(members: ["anyOf": .array([Self.schema(of: .words(pattern.completions)), text])])
        case .words(let words): return JSONValue(members: ["enum": Self.texts(words)])
        case .computed(let inner):
            let expression = Self.typed("string", ["pattern": .string("^=|[$][{][{]")])
            return JSONValue(members: ["anyOf": .array([Self.schema(of: inner), expression])])
        case .list(let inner): return Self.typed("array", ["minItems": .int(1), "items": Self.schema(of: inner)])
        case .map(let keys, let inner):
            let names = Self.schema(of: keys.map { .pattern($0) } ?? .anything)
            return Self.typed("object", ["propertyNames": names, "additionalProperties": Self.schema(of: inner)])
        case .object(let fields): return Self.object(fields)
        case .either(let shapes): return JSONValue(members: ["anyOf": .array(shapes.map(Self.schema))])
        case .step: return JSONValue(members: ["$ref": .string("#/definitions/step")])
        }
    }

    private static func object(_ fields: [Field]) -> JSONValue {
        var properties = JSONObject()
        for field in fields {
            let about = field.about.map { JSONValue(members: ["description": .string($0)]) } ?? .null
            properties.set(field.name, Self.joined(about, Self.schema(of: field.shape)))
        }
        var more = JSONObject()
        let required = fields.requirements.filter { $0.count == 1 }.joined()
        if !required.isEmpty { more.set("required", Self.texts(Array(required))) }
        let choices = fields.requirements.filter { $0.count > 1 }.map { names in
            JSONValue(members: ["anyOf": .array(names.map { JSONValue(members: ["required": Self.texts([$0])]) })])
        }
        if !choices.isEmpty { more.set("allOf", .array(choices)) }
        let closed = Self.typed("object", ["properties": .object(properties), "additionalProperties": .bool(false)])
        return Self.joined(closed, .object(more))
    }

    private static func bounds(_ range: ClosedRange<Int64>) -> KeyValuePairs<String, JSONValue> {
        ["minimum": .int(range.lowerBound), "maximum": .int(range.upperBound)]
    }

    private static func typed(_ type: String, _ more: KeyValuePairs<String, JSONValue>) -> JSONValue {
        Self.joined(JSONValue(members: ["type": .string(type)]), JSONValue(members: more))
    }

    private static func texts(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }

    /// The members of both.
    private static func joined(_ first: JSONValue, _ second: JSONValue) -> JSONValue {
        var object = first.objectValue ?? JSONObject()
        for member in second.objectValue?.members ?? [] { object.set(member.key, member.value) }
        return .object(object)
    }
}
