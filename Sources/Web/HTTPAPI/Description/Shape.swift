package import JSON

/// The form of a JSON value, written briefly; it becomes a JSON Schema, and a request is checked against it.
///
/// `["name": .text, "retries?": .integer]` is an object, in which a name with `?` may be absent and several names in
/// one key share their shape. `[.text]` is an array.
package indirect enum Shape: Sendable {
    package struct Property: Sendable {
        var name: String
        var isRequired: Bool
        var shape: Shape
    }

    /// A literal JSON Schema.
    case plain(JSONValue)
    case list(Shape)
    /// A request's object refuses further properties unless it `isOpen`.
    case object([Property], isOpen: Bool = false)
    case anyOf([Shape])
    /// Listed in the document's components, which gives generated clients a type name.
    case named(String, Shape)

    package static let anything = Shape.plain(.object(JSONObject()))
    package static let null = Self.typed("null")
    package static let text = Self.typed("string")
    /// A text that is not empty.
    package static let name = Self.typed("string", ["minLength": .int(1)])
    package static let boolean = Self.typed("boolean")
    package static let integer = Self.typed("integer", ["format": .string("int64")])
    package static let date = Self.typed("string", ["format": .string("date-time")])
    package static let file = Self.typed("string", ["format": .string("binary")])
    package static let key = Shape.named("Key", .matching("^-?[0-9]{1,19}$"))
    package static let tenant = Shape.named("TenantId", .matching("^(<default>|[A-Za-z0-9_.-]{1,31})$"))
    /// The id of a node.
    package static let node = Shape.integer(in: 1...Int64(Int32.max))
    package static let consistency = Shape.words(["linearizable", "stale"])
    /// The query of a route that acts within one tenant.
    package static let inTenant: Shape = ["tenantId?": .tenant]
    /// An object with any names and values.
    package static let variables = Shape.object([], isOpen: true)

    package static func integer(in bounds: ClosedRange<Int64>) -> Shape {
        self.typed("integer", ["minimum": .int(bounds.lowerBound), "maximum": .int(bounds.upperBound)])
    }

    package static func integer(from least: Int64) -> Shape {
        self.typed("integer", ["format": .string("int64"), "minimum": .int(least)])
    }

    package static func words(_ words: [String]) -> Shape {
        self.typed("string", ["enum": .array(words.map { .string($0) })])
    }

    package static func matching(_ pattern: String) -> Shape { self.typed("string", ["pattern": .string(pattern)]) }

    private static func typed(_ type: String, _ more: KeyValuePairs<String, JSONValue> = [:]) -> Shape {
        var schema = JSONObject()
        schema.set("type", .string(type))
        for (name, value) in more { schema.set(name, value) }
        return .plain(.object(schema))
    }

    package var orNull: Shape { .anyOf([self, .null]) }

    /// The same object, but further properties are ignored.
    package var open: Shape { .object(self.properties, isOpen: true) }

    /// The properties of an object; empty for other shapes.
    var properties: [Property] {
        switch self {
        case .object(let properties, _): properties
        case .named(_, let shape): shape.properties
        case .plain, .list, .anyOf: []
        }
    }

    /// Whether this is an object that refuses undeclared properties.
    var isClosed: Bool {
        switch self {
        case .object(_, let isOpen): !isOpen
        case .named(_, let shape): shape.isClosed
        case .plain, .list, .anyOf: false
        }
    }

    /// The shape of a property, or of its elements if it is an array.
    func element(_ name: String) -> Shape {
        let shape = self.properties.first { $0.name == name }?.shape ?? .anything
        if case .list(let element) = shape { return element }
        return shape
    }

    /// An object with the properties of this one and of another.
    package func and(_ other: Shape) -> Shape { .object(self.properties + other.properties) }
}

extension Shape: ExpressibleByDictionaryLiteral, ExpressibleByArrayLiteral {
    package init(dictionaryLiteral entries: (String, Shape)...) { self.init(entries) }

    package init(_ entries: [(String, Shape)]) {
        self = .object(
            entries.flatMap { names, shape in
                names.split(separator: " ").map {
                    Property(name: String($0.prefix { $0 != "?" }), isRequired: $0.last != "?", shape: shape)
                }
            }
        )
    }

    package init(arrayLiteral elements: Shape...) { self = .list(elements.count == 1 ? elements[0] : .anyOf(elements)) }
}

extension Shape {
    /// - Parameters:
    ///   - isRequest: objects of responses are left open, because a later version may add to them.
    ///   - components: collects the named shapes.
    func schema(isRequest: Bool, _ components: inout JSONObject) -> JSONValue {
        switch self {
        case .plain(let schema): return schema
        case .list(let element):
            return JSONValue(members: [
                "type": .string("array"), "items": element.schema(isRequest: isRequest, &components),
            ])
        case .anyOf(let shapes):
            return JSONValue(members: ["anyOf": .array(shapes.map { $0.schema(isRequest: isRequest, &components) })])
        case .named(let name, let shape):
            if components[name] == nil {
                let schema = shape.schema(isRequest: isRequest, &components)
                components.set(name, schema)
            }
            return JSONValue(members: ["$ref": .string("#/components/schemas/\(name)")])
        case .object(let properties, let isOpen):
            var (schema, members) = (JSONObject(), JSONObject())
            for property in properties {
                members.set(property.name, property.shape.schema(isRequest: isRequest, &components))
            }
            let required = properties.filter(\.isRequired).map { JSONValue.string($0.name) }
            schema.set("type", .string("object"))
            if !members.isEmpty { schema.set("properties", .object(members)) }
            if !required.isEmpty { schema.set("required", .array(required)) }
            if isOpen || isRequest { schema.set("additionalProperties", .bool(isOpen)) }
            return .object(schema)
        }
    }
}
