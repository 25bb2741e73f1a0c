import Basics
import EventStream
import JSON
import StateMachine

/// Picks from an instance's events those that an auditor asks about.
enum StoryTeller {
    private struct Told {
        let event: CloudEvent
        /// Without the prefix of all types.
        let type: String
        let data: JSONObject

        subscript(name: String) -> String { data[name]?.stringValue ?? data[name]?.numberValue?.text ?? "" }

        func line(_ action: String, _ detail: String = "") -> StoryLine {
            StoryLine(
                time: event.time.rawValue,
                actor: event.actor.name,
                action: action,
                instance: event.instanceKey?.description ?? "",
                elementID: data["elementId"]?.stringValue,
                detail: detail
            )
        }
    }

    /// The events that explain all others of their request.
    private static let causes: Set<String> = [
        "task.assigned", "task.updated", "task.completed", "job.completed", "job.failed", "job.error-thrown",
        "job.denied", "message.correlated", "instance.changed", "instance.migrated", "instance.resumed",
    ]
    private static let catchers: Set<String> = ["boundaryEvent", "intermediateCatchEvent", "startEvent"]

    /// The events of one log entry and actor count as one request.
    static func lines(of events: [CloudEvent], in root: Key) throws -> [StoryLine] {
        var (lines, rest) = ([StoryLine](), events[...])
        while let first = rest.first {
            let request = rest.prefix { $0.position.index == first.position.index && $0.actor == first.actor }
            rest = rest.dropFirst(request.count)
            let told = try request.map {
                let data = try JSONParser.parse($0.data).objectValue ?? JSONObject()
                return Told(event: $0, type: String($0.type.trimmingPrefix("thalweg.")), data: data)
            }
            if first.actor.isClient || first.actor.name != nil { lines += unnamedChanges(in: told, root) }
            lines += told.compactMap { line($0, in: told) }
        }
        return lines
    }

    private static func line(_ told: Told, in request: [Told]) -> StoryLine? {
        var detail = ""
        switch told.type {
        case "instance.created", "instance.migrated":
            detail = "\(told["processDefinitionId"]) v\(told["processDefinitionVersion"])"
        case "instance.completed", "instance.terminated", "instance.suspended", "instance.resumed", "task.completed",
            "task.updated", "task.canceled", "job.completed", "timer.fired", "incident.resolved":
            break
        case "instance.changed":
            detail = changeDetail(kind: told["kind"], summary: told["summary"], reason: told["reason"])
        case "instance.updated": detail = told["businessId"]
        case "task.created", "task.assigned": detail = told["assignee"]
        case "job.failed": detail = told["errorMessage"]
        case "job.error-thrown": detail = told["errorCode"]
        case "job.denied": detail = told["deniedReason"]
        case "job.updated" where told.event.actor.isClient: detail = "retries: \(told["retries"])"
        case "incident.created": detail = told["errorType"]
        case "message.correlated": detail = told["messageName"]
        case "region.aborted": detail = told["abortReason"]
        default: return nil
        }
        var line = told.line(told.type, detail)
        line.actor = author(of: told, in: request)
        return line
    }

    /// Whoever completes a step or resumes an instance causes what follows, but has not done it, nor sent the
    /// messages that have waited for that.
    private static func author(of told: Told, in request: [Told]) -> String? {
        switch told.type {
        case "instance.completed", "task.created", "task.canceled", "incident.created", "timer.fired": return nil
        case "message.correlated": return told.data["sentBy"]?.stringValue
        case "instance.created":
            let start = request.first {
                $0.type == "message.correlated" && $0.event.instanceKey == told.event.instanceKey
                    && $0["elementInstanceKey"].isEmpty
            }
            if let start { return author(of: start, in: request) }
        default: break
        }
        return told.event.actor.name
    }

    static func changeDetail(kind: String, summary: String, reason: String) -> String {
        [summary.isEmpty ? kind : summary, reason].filter { !$0.isEmpty }.joined(separator: ": ")
    }

    /// Camunda's requests that set variables or move tokens, and signals, show only in their effects.
    private static func unnamedChanges(in request: [Told], _ root: Key) -> [StoryLine] {
        let isExplained = request.contains {
            causes.contains($0.type) || $0.type == "instance.created" && $0.event.instanceKey == root
        }
        let effects = request.drop { $0.type == "job.updated" }
        guard !isExplained, let first = effects.first else { return [] }
        // An incident also ends with its element.
        let firstStep = effects.first { $0.type.hasPrefix("element.") }
        if first.type == "incident.resolved", firstStep?.type != "element.terminated" { return [] }
        func names(_ type: String) -> String {
            effects.filter { $0.type == type }.map { $0["elementId"] }.joined(separator: ", ")
        }
        var lines: [StoryLine] = []
        let writes = effects.prefix { $0.type.hasPrefix("variable.") }
        if !writes.isEmpty {
            lines.append(first.line("variables.set", writes.map { $0["name"] }.joined(separator: ", ")))
        }
        if let caught = effects.first(where: { $0.type == "element.completed" }),
            catchers.contains(caught["elementType"]),
            caught["elementType"] != "startEvent" || firstStep?.type != "element.activated"
        {
            return lines + [caught.line("event.triggered")]
        }
        let (ended, begun) = (names("element.terminated"), names("element.activated"))
        let isCanceled = begun.isEmpty && request.last { $0.type.hasPrefix("instance.") }?.type == "instance.terminated"
        guard !isCanceled, !ended.isEmpty || !begun.isEmpty else { return lines }
        var moved = first.line(
            "instance.modified",
            [ended, begun].map { $0.isEmpty ? "–" : $0 }.joined(separator: " → ")
        )
        moved.elementID = nil
        return lines + [moved]
    }
}
