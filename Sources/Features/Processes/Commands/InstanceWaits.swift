import CommandLineClient
import JSON

/// The wait states of a process instance's active elements.
struct InstanceWaits: Equatable, Sendable {
    var messages: [JSONValue] = []
    var signals: [JSONValue] = []
    var timers: [JSONValue] = []
    var conditions: [JSONValue] = []
    /// Locks on variables, held or waited for.
    var locks: [JSONValue] = []
    /// What it, or another instance of its tree, has asked another group.
    var lookups: [JSONValue] = []
    /// Instances that were called from here.
    var calls: [JSONValue] = []
    /// The limits that keep jobs waiting, by the job's key.
    var limits: [String: [JSONValue]] = [:]

    /// One line for each, in the order of the elements.
    func table(jobs: [JSONValue], userTasks: [JSONValue], elements: [JSONValue]) -> Table {
        var waits: [(element: String, text: String)] = []
        waits += self.lookups.map { item in
            let since = TerminalText.timestamp(item.text("startDate"))
            let text = "group \(item.digits("groupId")), which buffers message \(item.text("messageName"))"
            return (item.text("elementId"), "\(text), since \(since); see 'thalweg cluster status'")
        }
        waits += self.messages.map { item in
            let key = item.text("correlationKey")
            return (item.text("elementId"), "message \(item.text("messageName"))" + (key.isEmpty ? "" : ", key \(key)"))
        }
        waits += self.signals.map { ($0.text("elementId"), "signal \($0.text("signalName"))") }
        waits += self.timers.map { ($0.text("elementId"), "time \(TerminalText.timestamp($0.text("dueAt")))") }
        waits += self.conditions.map { ($0.text("elementId"), "condition \($0.text("condition"))") }
        waits += self.locks.filter { !$0.text("blockedByKey").isEmpty }.map { item in
            let name = item.text("name") == "*" ? "all variables" : item.text("name")
            return (item.text("elementId"), "lock on \(name), blocked by \(item.text("blockedByElementId"))")
        }
        waits += jobs.filter { !["COMPLETED", "CANCELED"].contains($0.text("state")) }.map { item in
            let worker = item.text("deadline").isEmpty ? "" : item.text("worker")
            guard item.digits("retries") != "0" else {
                return (item.text("elementId"), "job \(item.text("type")) has no retries left; resolve its incident")
            }
            let reached = (self.limits[item.text("jobKey")] ?? []).map(Self.reason).joined(separator: " and ")
            let place = !worker.isEmpty ? "with worker \(worker)" : reached.isEmpty ? "no worker has it" : reached
            return (item.text("elementId"), "job \(item.text("type")), \(place), \(item.digits("retries")) retries")
        }
        waits += userTasks.filter { $0.text("state") == "CREATED" }.map { item in
            let assignee = item.text("assignee")
            let place = assignee.isEmpty ? "unassigned" : "assigned to \(assignee)"
            return (item.text("elementId"), "user task, \(place)")
        }
        var names: [String: String] = [:]
        for element in elements { names[element.text("elementInstanceKey")] = element.text("elementId") }
        waits += self.calls.filter { ["ACTIVE", "SUSPENDED"].contains($0.text("state")) }.map { item in
            let incident = item.member("hasIncident")?.boolValue == true ? ", with incident" : ""
            let text = "process instance \(item.text("processInstanceKey")) of \(item.text("processDefinitionId"))"
            return (names[item.text("parentElementInstanceKey")] ?? "", text + incident)
        }
        var table = Table([.text("ELEMENT"), .message("WAITS FOR")])
        for wait in waits { table.append([wait.element, wait.text]) }
        return table
    }

    private static func reason(_ limit: JSONValue) -> String {
        let use =
            limit.text("reached") == "RATE" ? "rate \(limit.text("rate"))" : "\(limit.digits("concurrency")) at once"
        return "held by the limit of \(limit.text("name")) (\(use))"
    }

    /// The path that the instance took: the elements that it entered, in order.
    static func way(_ elements: [JSONValue], areAll: Bool = true) -> String? {
        guard elements.contains(where: { $0.text("state") != "ACTIVE" }) else { return nil }
        let ids = elements.map { $0.text("elementId") + ($0.text("state") == "TERMINATED" ? " (ended early)" : "") }
        let shown = ids.suffix(Self.wayLimit)
        return (ids.count > shown.count || !areAll ? "… → " : "") + shown.joined(separator: " → ")
    }

    private static let wayLimit = 50
}
