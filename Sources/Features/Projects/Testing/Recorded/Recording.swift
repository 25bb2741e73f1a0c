import BPMNModel
import CommandLineClient
package import JSON
import ServiceDescriptions

/// Turns an instance's events into a test. Events say which variables changed, not what a worker returned, so each
/// answer is rebuilt from the changes that directly follow it.
package struct Recording {
    private let history: InstanceHistory
    private let root: String
    private let jobs: [String: JSONValue]
    package private(set) var warnings: [String] = []
    private var start: JSONValue?
    private var steps: [JSONValue] = []
    /// The time that the test's clock has reached, and whether a timer may have fired since.
    private var clock: Int64
    private var hasTimePassed = false
    /// Keys of open jobs and user tasks, oldest first, by the name that a test gives them.
    private var open: [String: [String]] = [:]
    /// The names of jobs that were canceled before they had an answer.
    private var unanswered: Set<String> = []
    private var incidents: [JSONValue] = []
    private var variables = JSONObject()
    private var path: [JSONValue] = []
    private var generated = GeneratedIDs()
    /// The correlations that no event has been matched with yet.
    private var correlations: [JSONValue]
    /// The step that publishes each message, and its time, by the message's key.
    private var publications: [String: (step: Int, time: Int64)] = [:]
    /// The log entry in which each signal last arrived.
    private var broadcasts: [String: [Substring]] = [:]

    package init(_ history: InstanceHistory) {
        self.history = history
        correlations = history.messages
        root = history.instance.text("processInstanceKey")
        jobs = Dictionary(history.jobs.map { ($0.text("jobKey"), $0) }) { $1 }
        clock = Instant.milliseconds(history.instance.text("startDate")) ?? 0
    }

    package mutating func test() -> JSONValue {
        let startElements = readStartElements()
        for place in history.events.indices {
            let count = steps.count
            read(at: place)
            if history.makesIDs { noteIDs(at: place, in: steps[count...]) }
        }
        if let last = history.events.last, hasTimePassed { advance(to: last) }
        if history.makesIDs { leaveOutGeneratedIDs() }
        let ending = history.events.last { $0.text("subject") == root && $0.eventType.hasPrefix("instance.") }?
            .eventType
        var expect = JSONFields(texts: [
            "state": ["instance.completed": "COMPLETED", "instance.terminated": "TERMINATED"][ending ?? ""] ?? "ACTIVE"
        ])
        let stops = incidents.map {
            JSONFields(texts: ["element": $0.detail("elementId"), "message": $0.detail("errorType")]).value
        }
        expect["incident"] = stops.isEmpty ? nil : .array(stops)
        for member in variables.members where Self.hasMask(member.value) { variables.remove(member.key) }
        if history.events.contains(where: { Self.isWrite($0) && Self.hasMask($0.member("data") ?? .null) }) {
            warn("Sensitive values were recorded as ***. Put made-up values in their place where the test needs them.")
        }
        (expect["variables"], expect["path"]) = (variables.isEmpty ? nil : .object(variables), .array(path))
        var waiting = JSONFields()
        for name in unanswered.union(open.filter { $0.value.contains { jobs[$0] != nil } }.keys).sorted() {
            waiting[name] = .string("wait")
        }
        var test = JSONFields(texts: [
            "name": "instance \(root)", "process": history.instance.text("processDefinitionId"),
            "now": history.instance.text("startDate"), "businessId": history.instance.member("businessId")?.stringValue,
        ])
        test["startedBy"] = history.instance.member("startedBy")
        test["startBefore"] = startElements.isEmpty ? nil : .array(startElements)
        (test["start"], test["jobs"]) = (start, waiting.isEmpty ? nil : waiting.value)
        (test["steps"], test["expect"]) = (steps.isEmpty ? nil : .array(steps), expect.value)
        return test.value
    }

    private static func hasMask(_ value: JSONValue) -> Bool { value.serialized().firstRange(of: "***".utf8) != nil }

    private mutating func read(at place: Int) {
        let event = history.events[place]
        if event.text("authtype") == "system" { hasTimePassed = true }
        // A job-based user task has the events of a task too.
        if event.detail("jobType") == "io.camunda.zeebe:userTask" { return }
        switch event.eventType {
        case "job.created": open[name(of: event), default: []].append(event.detail("jobKey"))
        case "task.created": open[name(of: event), default: []].append(event.detail("userTaskKey"))
        case "job.canceled", "task.canceled":
            open[name(of: event)]?.removeAll { $0 == event.text("subject") }
            if event.eventType == "job.canceled" { unanswered.insert(name(of: event)) }
        case "job.completed", "job.failed", "job.error-thrown", "task.completed": answer(at: place)
        case "element.activated" where event.detail("elementType") != "multiInstanceBody":
            if event.detail("elementInstanceKey") != event.detail("processInstanceKey") {
                path.append(.string(event.detail("elementId")))
            }
        case "element.completed" where event.detail("elementType") != "multiInstanceBody": trigger(at: place)
        case "variable.created", "variable.updated": change(at: place)
        case "incident.created":
            incidents.append(event)
            open[name(of: event)]?.removeAll { $0 == event.detail("jobKey") }
        case "incident.resolved": resolve(at: place)
        case "instance.terminated" where event.text("subject") == root:
            advance(to: event)
            steps.append(.string("cancel"))
        case "instance.migrated", "instance.changed", "instance.suspended", "job.denied":
            warn("The event \(event.eventType) cannot be replayed, so the test may take another path.")
        default: break
        }
    }

    /// The elements at which the instance began, if it skipped its start event.
    private mutating func readStartElements() -> [JSONValue] {
        let own = history.events.filter { $0.detail("processInstanceKey") == root }
        guard let first = own.firstIndex(where: { $0.eventType == "element.activated" }),
            own[first].detail("elementType") != "startEvent"
        else { return [] }
        start = .object(values(own[..<first].filter { Self.isWrite($0) && $0.detail("scopeKey") == root }))
        let entered = own[first...]
            .prefix { $0.eventType != "element.completed" && Self.entry(of: $0) == Self.entry(of: own[first]) }
            .filter { $0.eventType == "element.activated" && $0.detail("elementType") != "startEvent" }
        let scopes = Set(entered.map { $0.detail("scopeKey") })
        let ids = entered.filter { !scopes.contains($0.detail("elementInstanceKey")) }.map { $0.detail("elementId") }
        var seen: Set<String> = []
        return ids.filter { seen.insert($0).inserted }.map { .string($0) }
    }

    private mutating func noteIDs(at place: Int, in added: ArraySlice<JSONValue>) {
        let event = history.events[place]
        let entry = Self.entry(of: event)
        if Self.isWrite(event) {
            let written = value(of: event)
            generated.note(written: written, in: entry)
        }
        for step in added {
            generated.note(received: step.member("variables") ?? step.member("set") ?? .null, in: entry)
        }
    }

    /// Without its correlation key, a message goes to the one key that is awaited.
    private mutating func leaveOutGeneratedIDs() {
        generated.note(started: start ?? .null)
        var kept = JSONObject()
        for name in variables.keys {
            let value = variables[name] ?? .null
            if generated.occur(in: value) {
                warn("'\(name)' holds a value of uuid(), which differs in each run, so the test does not check it.")
            } else {
                kept.set(name, value)
            }
        }
        variables = kept
        for (place, step) in steps.enumerated() where generated.occur(in: step.member("correlationKey") ?? .null) {
            var fields = JSONFields(texts: ["message": step.text("message")])
            for name in ["timeToLive", "variables"] { fields[name] = step.member(name) }
            steps[place] = fields.value
        }
    }

    // MARK: Steps

    private mutating func answer(at place: Int) {
        let event = history.events[place]
        let (name, isTask) = (name(of: event), event.eventType == "task.completed")
        var step = JSONFields(texts: [isTask ? "task" : "job": name])
        let position = open[name]?.firstIndex(of: event.text("subject")) ?? 0
        step["position"] = position == 0 ? nil : .integer(position + 1)
        step["completedBy"] = event.member("data")?.member("completedBy")
        var values = changes(after: place, of: event)
        switch event.eventType {
        case "job.failed":
            // A job's own timeout fails it again when the clock gets there.
            guard event.text("authtype") != "system" else { return }
            (step["fail"], step["retries"]) = (
                .string(event.detail("errorMessage")), event.member("data")?.member("retries")
            )
        case "job.error-thrown":
            (step["error"], step["message"]) = (
                .string(event.detail("errorCode")), event.member("data")?.member("errorMessage")
            )
            let rest = history.events[place...].prefix { Self.entry(of: $0) == Self.entry(of: event) }
            values = rest.firstIndex { $0.eventType == "element.completed" }.map { caught(at: $0) } ?? JSONObject()
        default: values = outputs(behind: values, of: event)
        }
        if event.eventType != "job.failed" { open[name]?.removeAll { $0 == event.text("subject") } }
        step["variables"] = values.isEmpty ? nil : .object(values)
        advance(to: event)
        steps.append(step.value)
    }

    /// An incident also ends with its element, which is no step.
    private mutating func resolve(at place: Int) {
        let event = history.events[place]
        let alike = incidents.filter { $0.detail("elementId") == event.detail("elementId") }
        let position = alike.firstIndex { $0.text("subject") == event.text("subject") } ?? 0
        let job = alike.dropFirst(position).first?.detail("jobKey") ?? ""
        incidents.removeAll { $0.text("subject") == event.text("subject") }
        guard isFirstOfCommand(place) else { return }
        var step = JSONFields(texts: ["resolve": event.detail("elementId")])
        step["position"] = position == 0 ? nil : .integer(position + 1)
        if let last = history.events[..<place].last(where: { $0.text("subject") == job }) {
            open[name(of: last)] = (open[name(of: last), default: []] + [job]).sorted()
            step["retries"] = last.member("data")?.member("retries").flatMap { $0.integerValue ?? 0 > 1 ? $0 : nil }
        }
        advance(to: event)
        steps.append(step.value)
    }

    /// An element has completed. If it is the start event or a catch event, something from outside may be the cause.
    private mutating func trigger(at place: Int) {
        let event = history.events[place]
        guard let element = element(of: event) else { return }
        let isStart = element.kind == .startEvent && event.detail("scopeKey") == root
        if isStart, element.event == nil { start = .object(values(history.events[..<place].filter(Self.isWrite))) }
        guard ![.intermediateThrowEvent, .endEvent].contains(element.kind) else { return }
        let values = isStart ? values(history.events[..<place].filter(Self.isWrite)) : caught(at: place)
        if case .signal(let signal)? = element.event {
            // One that the instance threw itself is thrown again.
            let thrown = history.events[..<place].reversed().prefix { Self.entry(of: $0) == Self.entry(of: event) }
            guard
                !thrown.contains(where: {
                    self.element(of: $0).map { $0.id != element.id && $0.event == element.event } == true
                })
            else { return }
            guard case .literal(let name) = signal.name else {
                return warn("An expression names the signal at '\(element.id)'. Add the step that broadcasts it.")
            }
            // One broadcast reaches all that wait for it.
            guard broadcasts.updateValue(Self.entry(of: event), forKey: name) != Self.entry(of: event) else { return }
            return add(["signal": name], values, at: event)
        }
        publish(values, to: event)
    }

    private mutating func publish(_ values: JSONObject, to event: JSONValue) {
        let time = Instant.milliseconds(event.text("time")) ?? 0
        func fits(_ row: JSONValue, _ field: String) -> Bool {
            [field, "elementId"].allSatisfy { row.text($0) == event.detail($0) }
                && Instant.milliseconds(row.text("correlationTime")) ?? 0 <= time
        }
        // A boundary or start event does not hold its own subscription.
        let place =
            correlations.firstIndex { fits($0, "elementInstanceKey") }
            ?? correlations.firstIndex { fits($0, "processInstanceKey") }
        guard let place else { return }
        let message = correlations.remove(at: place)
        // One message reaches a process and those that it calls, for as long as it is kept.
        if let first = publications[message.text("messageKey")] {
            guard time > first.time, var step = steps[first.step].objectValue else { return }
            step.set("timeToLive", .string("\((time - first.time) / 1_000 + 2)s"))
            steps[first.step] = .object(step)
            return
        }
        add(
            ["message": message.text("messageName"), "correlationKey": message.text("correlationKey")],
            values,
            at: event
        )
        publications[message.text("messageKey")] = (steps.count - 1, time)
    }

    /// A command that begins by changing variables is an operator's, unless it goes on to complete a catch event.
    private mutating func change(at place: Int) {
        let event = history.events[place]
        if event.detail("scopeKey") == root { variables.set(event.detail("name"), value(of: event)) }
        let command = history.events[place...].prefix { Self.entry(of: $0) == Self.entry(of: event) }
        let next = command.first { !Self.isWrite($0) }.flatMap(element)
        let isCondition = if case .conditional? = next?.event { true } else { false }
        guard isFirstOfCommand(place), next == nil || isCondition else { return }
        let writes = command.prefix(while: Self.isWrite)
        for scope in Set(writes.map { $0.detail("scopeKey") }).sorted() {
            var step = JSONFields()
            step["set"] = .object(values(writes.filter { $0.detail("scopeKey") == scope }))
            let owner = history.events.first { $0.detail("elementInstanceKey") == scope }
            step["element"] = scope == root ? nil : owner.map { .string($0.detail("elementId")) }
            advance(to: event)
            steps.append(step.value)
        }
    }

    private mutating func add(
        _ texts: KeyValuePairs<String, String?>,
        _ values: JSONObject = JSONObject(),
        at event: JSONValue
    ) {
        var step = JSONFields(texts: texts)
        step["variables"] = values.isEmpty ? nil : .object(values)
        advance(to: event)
        steps.append(step.value)
    }

    /// Gaps of less than a second are left out, unless a timer may have fired in them or a model reads the clock.
    private mutating func advance(to event: JSONValue) {
        let time = Instant.milliseconds(event.text("time")) ?? clock
        if time - clock >= 1_000 || (hasTimePassed || history.readsClock) && time > clock {
            steps.append(JSONFields(texts: ["advance": event.text("time")]).value)
            clock = time
        }
        hasTimePassed = false
    }

    private mutating func warn(_ text: String) { if !warnings.contains(text) { warnings.append(text) } }

    // MARK: Reading events

    /// The log entry of an event. Its id ends with its number in that.
    private static func entry(of event: JSONValue) -> [Substring] { event.text("id").split(separator: "-").dropLast() }

    private static func isWrite(_ event: JSONValue) -> Bool {
        ["variable.created", "variable.updated"].contains(event.eventType)
    }

    private func isFirstOfCommand(_ place: Int) -> Bool {
        let before = history.events[..<place].last { $0.eventType != "job.updated" }
        return history.events[place].text("authtype") != "system"
            && before.map(Self.entry) != Self.entry(of: history.events[place])
    }

    private func element(of event: JSONValue) -> Element? {
        history.model(of: event).flatMap { model in
            model.index(of: event.detail("elementId")).map { model.elements[$0] }
        }
    }

    private func name(of event: JSONValue) -> String {
        let job = jobs[event.detail("jobKey")] ?? .null
        return job.text("kind").hasSuffix("LISTENER") ? job.text("type") : event.detail("elementId")
    }

    private mutating func value(of write: JSONValue) -> JSONValue {
        guard write.member("data")?.member("isTruncated") == .bool(true) else {
            return write.member("data")?.member("value") ?? .null
        }
        let key = write.detail("variableKey")
        if history.events.last(where: { $0.detail("variableKey") == key })?.text("id") != write.text("id") {
            warn("'\(write.detail("name"))' has more than 32 KiB, so only its last value is known and used.")
        }
        return history.longValues[key] ?? .null
    }

    private mutating func values(_ writes: some Sequence<JSONValue>) -> JSONObject {
        var object = JSONObject()
        for write in writes { object.set(write.detail("name"), value(of: write)) }
        return object
    }

    /// With output mappings or a result variable, the answer is in the element's own scope, and the rest is derived.
    private mutating func result(in writes: [JSONValue], of event: JSONValue) -> JSONObject {
        let local = writes.filter { $0.detail("scopeKey") == event.detail("elementInstanceKey") }
        let element = element(of: event)
        if let name = element?.resultVariable, event.eventType != "job.failed" {
            let whole = values(local)[name]
            return (element?.event == nil ? whole : whole?.member("details"))?.objectValue ?? JSONObject()
        }
        let own = writes.filter { $0.detail("name") != element?.loop?.output?.collection }
        return values(element?.outputMappings.isEmpty == false ? local : own)
    }

    private mutating func changes(after place: Int, of event: JSONValue) -> JSONObject {
        let rest = history.events[(place + 1)...].lazy.filter {
            !$0.eventType.hasPrefix("service.") && $0.text("subject") != event.text("subject")
        }
        return result(
            in: Array(rest.prefix { Self.isWrite($0) && Self.entry(of: $0) == Self.entry(of: event) }),
            of: event
        )
    }

    /// A service's provider has returned outputs, which its binding has mapped to variables.
    private func outputs(behind values: JSONObject, of event: JSONValue) -> JSONObject {
        let binding = history.bindings.last {
            $0.text("elementInstanceKey") == event.detail("elementInstanceKey") && $0.text("state") == "COMPLETED"
        }
        let pairs = binding?.member("mapping").flatMap { try? ServiceMapping(json: $0) }?.outputs ?? []
        var outputs = JSONObject()
        for pair in pairs { outputs.set(pair.port, values[pair.variable] ?? variables[pair.variable] ?? .null) }
        return pairs.isEmpty ? values : outputs
    }

    /// What the catch event that completes at `place` was sent: the changes next to its own events in this command.
    private mutating func caught(at place: Int) -> JSONObject {
        let event = history.events[place]
        let command = history.events[...place].reversed().prefix { Self.entry(of: $0) == Self.entry(of: event) }
        let key = event.detail("elementInstanceKey")
        let local = command.filter { Self.isWrite($0) && $0.detail("scopeKey") == key }
        let adjacent = command.drop {
            !Self.isWrite($0) && !$0.eventType.hasSuffix("activated") || $0.detail("elementInstanceKey") == key
        }
        return result(in: (local.isEmpty ? Array(adjacent.prefix(while: Self.isWrite)) : local).reversed(), of: event)
    }
}
