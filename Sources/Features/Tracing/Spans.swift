import Basics
import EventStream
import JSON
import StateMachine

/// Turns events into spans in the JSON encoding of OTLP. Each span follows from one event alone.
enum Spans {
    static let selection = EventSelection(types: [
        "thalweg.instance.completed", "thalweg.instance.terminated", "thalweg.element.completed",
        "thalweg.element.terminated", "thalweg.incident.created", "thalweg.job.failed",
    ])

    /// Only these members of an event are exported. Error messages and business ids can contain variables.
    private static let attributeNames = [
        ("processDefinitionId", "thalweg.process.id"), ("processDefinitionVersion", "thalweg.process.version"),
        ("processInstanceKey", "thalweg.instance.key"), ("elementId", "thalweg.element.id"),
        ("elementType", "thalweg.element.type"), ("elementInstanceKey", "thalweg.element.key"),
        ("jobType", "thalweg.job.type"), ("errorType", "error.type"),
    ]
    private static let internalKind: Int64 = 1
    private static let errorStatus: Int64 = 2

    /// The body of an export request.
    static func request(_ spans: [JSONValue], resource: [(String, String)]) -> [UInt8] {
        let scope = JSONValue(members: [
            "scope": JSONValue(members: ["name": .string("thalweg")]), "spans": .array(spans),
        ])
        let all = JSONValue(members: [
            "resource": JSONValue(members: ["attributes": attributes(resource)]), "scopeSpans": .array([scope]),
        ])
        return JSONValue(members: ["resourceSpans": .array([all])]).serialized()
    }

    /// Nil for an event of an instance that is not traced.
    static func span(of event: CloudEvent) -> JSONValue? {
        guard let data = (try? JSONParser.parse(event.data))?.objectValue else { return nil }
        func text(_ name: String) -> String? { data[name]?.stringValue ?? data[name]?.numberValue?.text }
        func key(_ name: String) -> Key? { text(name).flatMap { Int64($0) }.map { Key($0) } }
        guard let trace = text("traceId").flatMap({ TraceParent(stored: "00-\($0)-0000000000000000-01") }),
            let instance = key("processInstanceKey")
        else { return nil }
        let words = event.type.split(separator: ".")
        let (name, own, parent): (String?, TraceParent, String?) =
            switch words[1] {
            case "instance": (text("processDefinitionId"), trace.span(of: instance), text("traceParentSpanId"))
            case "element":
                (
                    text("elementName") ?? text("elementId"), trace.span(of: key("elementInstanceKey") ?? instance),
                    trace.span(of: key("scopeKey") ?? instance).spanID
                )
            default:
                (
                    words[1] == "job" ? "job failed" : "incident", trace.span(named: event.id),
                    trace.span(of: key("elementInstanceKey") ?? instance).spanID
                )
            }
        let isFailure = words[1] == "job" || words[1] == "incident"
        var facts = attributeNames.compactMap { member, attribute in text(member).map { (attribute, $0) } }
        if let tenant = event.tenantID { facts.append(("thalweg.tenant.id", tenant)) }
        if !isFailure { facts.append(("thalweg.outcome", String(words[2]))) }
        let end = String(event.time.rawValue)
        return JSONValue(members: [
            "traceId": .string(trace.traceID), "spanId": .string(own.spanID ?? ""),
            "parentSpanId": .string(parent ?? ""),
            "name": .string(name ?? ""), "kind": .int(internalKind),
            "startTimeUnixNano": .string((text("startedAt") ?? end) + "000000"),
            "endTimeUnixNano": .string(end + "000000"),
            "attributes": attributes(facts), "status": JSONValue(members: ["code": .int(isFailure ? errorStatus : 0)]),
        ])
    }

    private static func attributes(_ pairs: [(String, String)]) -> JSONValue {
        .array(
            pairs.map { name, text in
                JSONValue(members: ["key": .string(name), "value": JSONValue(members: ["stringValue": .string(text)])])
            }
        )
    }
}
