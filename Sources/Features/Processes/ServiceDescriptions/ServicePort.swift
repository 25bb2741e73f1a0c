package import JSON

/// An input or output of a service.
package struct ServicePort: Equatable, Sendable {
    package enum ValueType: String, CaseIterable, Sendable {
        case string, integer, number, boolean, list, object, any

        /// Also by the names that JSON Schema and XML Schema use.
        init?(named name: String) {
            let others: [String: ValueType] = [
                "int": .integer, "long": .integer, "decimal": .number, "double": .number, "array": .list,
                "date": .string, "datetime": .string, "dateTime": .string, "duration": .string,
            ]
            guard let type = ValueType(rawValue: name) ?? others[name] else { return nil }
            self = type
        }
    }

    package var name: String
    package var type = ValueType.any
    package var isRequired = true
    /// The deployed data type that its value has to fit.
    package var schema: String?

    static let limit = 200

    package init(name: String) { self.name = name }

    /// Reads a type's name, or an object with `type`, `required` and `schema`.
    init(name: String, _ part: DocumentPart, isRequired: Bool) throws {
        self.name = try DocumentPart(.string(name), path: part.path).name()
        self.isRequired = try part["required"]?.flag() ?? isRequired
        schema = try part["schema"]?.name()
        guard let given = part.value.objectValue == nil ? part : part["type"] else { return }
        guard let type = given.value.stringValue.flatMap({ ValueType(named: $0) }) else {
            let names = ValueType.allCases.map(\.rawValue).joined(separator: ", ")
            throw given.fault("a type", advice: "Use one of \(names), or name a data type with {schema: NAME}")
        }
        self.type = type
    }

    /// Reads ports by name, or as a list of objects that have a `name`.
    static func all(in part: DocumentPart?, areRequired: Bool) throws -> [ServicePort] {
        guard let part else { return [] }
        let named: [(key: String, part: DocumentPart)] =
            part.value.arrayValue == nil
            ? try part.members(limit: limit) : try part.items(limit: limit).map { (try $0.required("name").name(), $0) }
        var names: Set<String> = []
        return try named.map { name, port in
            guard names.insert(name).inserted else { throw port.fault("each name once", got: "'\(name)' again") }
            if port.value.objectValue != nil { try port.allow(["name", "type", "required", "schema", "description"]) }
            return try ServicePort(name: name, port, isRequired: areRequired)
        }
    }

    /// Reads what `json(of:)` wrote.
    package static func all(in json: JSONValue) throws -> [ServicePort] {
        try all(in: DocumentPart(json), areRequired: true)
    }

    package static func json(of ports: [ServicePort]) -> JSONValue {
        .array(
            ports.map { port in
                JSONValue(members: [
                    "name": .string(port.name), "type": .string(port.type.rawValue),
                    "required": .bool(port.isRequired), "schema": port.schema.map { .string($0) } ?? .null,
                ])
            }
        )
    }

    package func accepts(_ value: JSONValue) -> Bool {
        switch (type, value) {
        case (_, .null): !isRequired
        case (.integer, .number(let number)): number.int64 != nil || number.double.map { $0 == $0.rounded() } ?? false
        case (.any, _), (.string, .string), (.number, .number), (.boolean, .bool), (.list, .array), (.object, .object):
            true
        default: false
        }
    }
}

/// Which variable of a process goes with which input or output of a service.
package struct ServiceMapping: Equatable, Sendable {
    package struct Pair: Equatable, Sendable {
        package var variable: String
        package var port: String

        package init(variable: String, port: String) {
            self.variable = variable
            self.port = port
        }
    }

    package var inputs: [Pair] = []
    package var outputs: [Pair] = []

    package init() {}

    /// Reads a list of `{case, service, dir}`.
    init(pairs: DocumentPart) throws {
        for item in try pairs.items(limit: 2 * ServicePort.limit) {
            let pair = Pair(variable: try item.required("case").name(), port: try item.required("service").name())
            let direction = try item.required("dir")
            switch direction.value.stringValue {
            case "in": inputs.append(pair)
            case "out": outputs.append(pair)
            default: throw direction.fault("'in' or 'out'")
            }
        }
    }

    /// Reads what `json` wrote.
    package init(json: JSONValue) throws { try self.init(pairs: DocumentPart(json)) }

    package var json: JSONValue {
        func items(_ pairs: [Pair], _ direction: String) -> [JSONValue] {
            pairs.map {
                JSONValue(members: [
                    "case": .string($0.variable), "service": .string($0.port), "dir": .string(direction),
                ])
            }
        }
        return .array(items(inputs, "in") + items(outputs, "out"))
    }
}
