import BPMNModel
import BPMNParsing
import CommandLineClient
package import JSON

/// The searches that a history is made of, by their paths.
package enum HistoryRows: String, Sendable {
    case instances = "process-instances"
    case jobs, variables
    case messages = "correlated-message-subscriptions"
    case bindings = "service-bindings"
    case processes = "process-definitions"
    case resources = "resource-versions"
    case clusterVariables = "cluster-variables"
}

/// An event as a source hands it over. It is parsed only when its instance has its turn, which saves most memory.
package struct KeptEvent: Sendable {
    let instanceKey: String
    let type: String
    let json: [UInt8]

    package init(instanceKey: String, type: String, json: [UInt8]) {
        (self.instanceKey, self.type, self.json) = (instanceKey, type, json)
    }

    /// Whether a recording reads events of this type. Timers and messages show in the elements that catch them.
    package static func isWanted(_ type: String) -> Bool {
        !type.hasPrefix("thalweg.timer.") && !type.hasPrefix("thalweg.message.")
    }
}

/// A server's data as one caller may read it, through the API or from within.
package protocol HistorySource: Sendable {
    /// The items whose field has one of the values; all items without a field.
    func items(_ rows: HistoryRows, where field: String?, in values: [String]) async throws -> [JSONValue]
    func content(ofProcess key: String) async throws -> [UInt8]
    func content(ofResource key: String) async throws -> [UInt8]
    /// - Parameter keys: those of the instances, and of all that they called.
    func events(of instances: [JSONValue], keys: [String]) async throws -> (events: [KeptEvent], isCutShort: Bool)
}

/// What a server knows of an instance and of those that it called.
package struct InstanceHistory: Sendable {
    let instance: JSONValue
    var events: [JSONValue] = []
    var jobs: [JSONValue] = []
    var messages: [JSONValue] = []
    var bindings: [JSONValue] = []
    /// By definition key.
    var models: [String: [ProcessModel]] = [:]
    /// Whether a model calls `now()`, and whether one calls `uuid()`.
    var readsClock = false
    var makesIDs = false
    /// The latest values of variables that were too long for their events, by key.
    var longValues: [String: JSONValue] = [:]

    func model(of event: JSONValue) -> ProcessModel? {
        models[event.detail("processDefinitionKey")]?.first { $0.id == event.detail("processDefinitionId") }
    }
}

extension JSONValue {
    var eventType: String { String(text("type").trimmingPrefix("thalweg.")) }
    func detail(_ name: String) -> String { member("data")?.text(name) ?? "" }
}

/// Reads the histories of many instances with a few searches and one pass through the events.
package struct Histories: Sendable {
    private let source: any HistorySource
    /// By the key of the instance that was asked for.
    private var histories: [String: InstanceHistory] = [:]
    private var events: [String: [[UInt8]]] = [:]
    private var models: [String: (processes: [ProcessModel], readsClock: Bool, makesIDs: Bool)] = [:]
    /// The ids of the processes and decisions that have run, and the services' bindings. Expressions may choose them.
    private(set) var names: Set<String> = []
    /// Whether the source has stopped reading events at a limit.
    private(set) var isCutShort = false

    /// - Parameter instances: none of which has called another.
    package init(of instances: [JSONValue], from source: any HistorySource) async throws {
        self.source = source
        var owners: [String: String] = [:]
        var level = instances
        while !level.isEmpty {
            for row in level {
                let (key, owner) = (row.text("processInstanceKey"), owners[row.text("parentProcessInstanceKey")])
                owners[key] = owner ?? key
                if owner == nil { histories[key] = InstanceHistory(instance: row) }
                names.insert(row.text("processDefinitionId"))
            }
            let keys = level.map { $0.text("processInstanceKey") }
            level = try await source.items(.instances, where: "parentProcessInstanceKey", in: keys)
                .filter { owners[$0.text("processInstanceKey")] == nil }
        }
        let keys = owners.keys.sorted()
        let lists: [(HistoryRows, WritableKeyPath<InstanceHistory, [JSONValue]>)] = [
            (.jobs, \.jobs), (.messages, \.messages), (.bindings, \.bindings),
        ]
        for (rows, list) in lists {
            for row in try await source.items(rows, where: "processInstanceKey", in: keys) {
                histories[owners[row.text("processInstanceKey")] ?? ""]?[keyPath: list].append(row)
                if rows == .bindings { names.formUnion(["service", "target", "description"].map(row.text)) }
            }
        }
        let found = try await source.events(of: instances, keys: keys)
        isCutShort = found.isCutShort
        for event in found.events {
            events[owners[event.instanceKey] ?? "", default: []].append(event.json)
            guard event.type.hasPrefix("thalweg.decision.") else { continue }
            names.insert(try JSONParser.parse(event.json).detail("decisionDefinitionId"))
        }
    }

    /// Nil if the instance's first events are no longer kept. Each history is handed out once.
    package mutating func take(_ key: String) async throws -> InstanceHistory? {
        guard var history = histories.removeValue(forKey: key) else { return nil }
        history.events = try events.removeValue(forKey: key)?.map { try JSONParser.parse($0) } ?? []
        guard history.events.first?.eventType == "instance.created" else { return nil }
        for definition in Set(history.events.map { $0.detail("processDefinitionKey") }) where !definition.isEmpty {
            if models[definition] == nil {
                let xml = try await source.content(ofProcess: definition)
                models[definition] = (
                    try BPMNParser.parse(xml, resourceName: "model.bpmn", isDeployed: true).processes,
                    xml.firstRange(of: "now(".utf8) != nil, xml.firstRange(of: "uuid(".utf8) != nil
                )
            }
            guard let model = models[definition] else { continue }
            history.models[definition] = model.processes
            if model.readsClock { history.readsClock = true }
            if model.makesIDs { history.makesIDs = true }
        }
        let long = history.events.filter { $0.member("data")?.member("isTruncated") == .bool(true) }
        let keys = Set(long.map { $0.detail("variableKey") }).subtracting([""]).sorted()
        for row in try await source.items(.variables, where: "variableKey", in: keys) {
            history.longValues[row.text("variableKey")] = try JSONParser.parse(Array(row.text("value").utf8))
        }
        return history
    }
}
