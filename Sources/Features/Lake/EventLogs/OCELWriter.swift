import JSON

/// Writes an object-centric event log in the JSON form of OCEL 2.0. Its objects are the instances, with a type for
/// each process, and the business ids, which connect instances of different processes.
struct OCELWriter: EventLogWriter {
    private static let businessType = "business object"
    private static let eventAttributes = ["elementId", "elementType", "state", "startedAt", "resource"]

    /// Equal lines are one object.
    private var objects = LineGroups { $0 }
    private var activities: Set<String> = []
    private var processIDs: Set<String> = []
    private var hasBusinessObjects = false

    func begin(_ output: inout LogOutput) throws { try output.add("{\"events\":[".utf8) }

    mutating func add(_ instance: LoggedInstance, to output: inout LogOutput) throws {
        var business: [JSONValue] = []
        if let businessID = instance.row["business_id"] {
            let id = "\(instance.row["tenant_id"] ?? "")/\(businessID)"
            try addObject(id, of: Self.businessType, attributes: [], relationships: [])
            business = [Self.relationship(to: id, "concerns")]
            hasBusinessObjects = true
        }
        let since = JSONValue.string(instance.row["started_at"] ?? "1970-01-01T00:00:00.000Z")
        let attributes = instance.attributes.map {
            JSONValue(members: ["name": .string($0.name), "time": since, "value": .string($0.value)])
        }
        try addObject(instance.key, of: instance.processID, attributes: attributes, relationships: business)
        processIDs.insert(instance.processID)
        let relationships = JSONValue.array([Self.relationship(to: instance.key, "step of")] + business)
        for event in instance.events {
            let state = event.isCompleted ? "COMPLETED" : "TERMINATED"
            let values: [String?] = [event.elementID, event.elementType, state, event.start, event.resource]
            let attributes: [JSONValue] = zip(Self.eventAttributes, values).compactMap { name, value in
                value.map { JSONValue(members: ["name": .string(name), "value": .string($0)]) }
            }
            let item = JSONValue(members: [
                "id": .string(String(event.key)), "type": .string(event.activity), "time": .string(event.end),
                "attributes": .array(attributes), "relationships": relationships,
            ])
            try output.add((activities.isEmpty ? "\n" : ",\n").utf8)
            try output.add(item.serialized())
            activities.insert(event.activity)
        }
    }

    func end(_ output: inout LogOutput) throws {
        try output.add("\n],\"objects\":[".utf8)
        var separator = "\n"
        try objects.forEachGroup { lines in
            try output.add(separator.utf8)
            try output.add(lines[0])
            separator = ",\n"
        }
        var objectTypes = processIDs.sorted().map { Self.type($0, LoggedInstance.attributeColumns.map(\.name)) }
        if hasBusinessObjects { objectTypes.append(Self.type(Self.businessType, [])) }
        try output.add("\n],\"objectTypes\":".utf8)
        try output.add(JSONValue.array(objectTypes).serialized())
        try output.add(",\n\"eventTypes\":".utf8)
        try output.add(JSONValue.array(activities.sorted().map { Self.type($0, Self.eventAttributes) }).serialized())
        try output.add("}\n".utf8)
    }

    private mutating func addObject(_ id: String, of type: String, attributes: [JSONValue], relationships: [JSONValue])
        throws
    {
        let object = JSONValue(members: [
            "id": .string(id), "type": .string(type), "attributes": .array(attributes),
            "relationships": .array(relationships),
        ])
        try objects.add(object.serialized()[...])
    }

    private static func relationship(to id: String, _ qualifier: String) -> JSONValue {
        JSONValue(members: ["objectId": .string(id), "qualifier": .string(qualifier)])
    }

    private static func type(_ name: String, _ attributes: [String]) -> JSONValue {
        let declared = attributes.map {
            JSONValue(members: ["name": .string($0), "type": .string($0 == "startedAt" ? "time" : "string")])
        }
        return JSONValue(members: ["name": .string(name), "attributes": .array(declared)])
    }
}
