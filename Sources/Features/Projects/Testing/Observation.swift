import BPMNModel
import Basics
import JSON
import ProcessEngine
import Records

/// What has become of the instance under test, and of those that it called.
struct Observation {
    private let sandbox: Sandbox
    private let instance: ProcessInstanceRecord?
    /// In the order in which they were entered.
    private let elements: [ElementInstanceRecord]
    private let standIns: Set<Key>
    let incidents: [IncidentRecord]

    init(_ sandbox: Sandbox, root: Key?) throws {
        self.sandbox = sandbox
        instance = try root.flatMap { try sandbox.state.processInstance($0) }
        let all = try sandbox.all(ElementInstanceRecord.self).filter { $0.kind != .process }
        // What happens in a stand-in shows at its caller.
        var callers: [Key: ElementInstanceRecord] = [:]
        for task in all where task.elementID == StandIns.taskID {
            let caller = try sandbox.state.processInstance(task.processInstanceKey)?.parentElementInstanceKey
            callers[task.processInstanceKey] = try caller.flatMap { try sandbox.state.elementInstance($0) }
        }
        standIns = Set(callers.keys)
        elements = all.filter { callers[$0.processInstanceKey] == nil }
        incidents = try sandbox.all(IncidentRecord.self).filter { !$0.isResolved }.map { incident in
            var incident = incident
            incident.elementID = callers[incident.processInstanceKey]?.elementID ?? incident.elementID
            return incident
        }
    }

    var state: String { instance.map { "\($0.state)".uppercased() } ?? "" }
    var variables: JSONObject {
        get throws { try instance.map { try sandbox.variables(visibleFrom: $0.key) } ?? .init() }
    }
    var path: [String] { elements.filter { $0.kind != .multiInstanceBody }.map(\.elementID) }

    /// The active elements that contain no other.
    var waiting: [ElementInstanceRecord] {
        let active = elements.filter { !$0.state.isFinal }
        let scopes = Set(active.compactMap(\.scopeKey))
        return active.filter {
            !scopes.contains($0.key) && ($0.kind != .callActivity || $0.waitsFor.map(standIns.contains) ?? true)
        }
    }

    /// Where the instance has stopped, and how it got there.
    var whereabouts: [String] {
        get throws {
            guard instance != nil else { return [] }
            let stops = try waiting.prefix(20).map { "stopped at: \($0.elementID)\(try waits(of: $0))" }
            let shown = path.suffix(50)
            return (stops.isEmpty ? ["the instance is \(state)"] : stops) + incidents.prefix(20).map(\.summary)
                + ["path: " + (shown.count < path.count ? "… → " : "") + shown.joined(separator: " → ")]
        }
    }

    private func waits(of element: ElementInstanceRecord) throws -> String {
        let state = sandbox.state
        var waits = try element.waitsFor.flatMap { try state.job($0) }.map { ["job \($0.type)"] } ?? []
        if element.kind == .userTask { waits.append("user task") }
        waits += try state.subscriptions(elementInstance: element.key).map {
            "message \($0.messageName) with key \($0.correlationKey)"
        }
        waits += try state.signalSubscriptions(elementInstance: element.key).map { "signal \($0.signalName)" }
        waits += try state.timers(elementInstance: element.key).map { "timer at \(Instant.text($0.dueAt.rawValue))" }
        return waits.isEmpty ? "" : " (\(waits.joined(separator: "; ")))"
    }
}

extension IncidentRecord {
    var summary: String { "incident at \(elementID): \(type.rawValue): \(message)" }
}

extension Sandbox {
    func variables(visibleFrom scope: Key) throws -> JSONObject {
        guard let element = try state.elementInstance(scope) else { return JSONObject() }
        var visible = try element.scopeKey.map { try variables(visibleFrom: $0) } ?? JSONObject()
        for row in try state.variables(scope: scope, processInstance: element.processInstanceKey) {
            visible.set(row.name, try JSONParser.parse(row.value))
        }
        return visible
    }
}
