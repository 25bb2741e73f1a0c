import Basics

/// Writes an event log in XES (IEEE 1849-2016): a trace for each instance.
struct XESWriter: EventLogWriter {
    private static let head = """
        <?xml version="1.0" encoding="UTF-8"?>
        <log xes.version="1849-2016" xes.features="" xmlns="http://www.xes-standard.org/">
        <extension name="Concept" prefix="concept" uri="http://www.xes-standard.org/concept.xesext"/>
        <extension name="Time" prefix="time" uri="http://www.xes-standard.org/time.xesext"/>
        <extension name="Lifecycle" prefix="lifecycle" uri="http://www.xes-standard.org/lifecycle.xesext"/>
        <extension name="Organizational" prefix="org" uri="http://www.xes-standard.org/org.xesext"/>
        <global scope="trace"><string key="concept:name" value=""/></global>
        <global scope="event">
        <string key="concept:name" value=""/>
        <string key="lifecycle:transition" value="complete"/>
        <date key="time:timestamp" value="1970-01-01T00:00:00.000+00:00"/>
        </global>
        <classifier name="Activity" keys="concept:name"/>
        <string key="lifecycle:model" value="standard"/>

        """

    /// Whether each element also gets an event for its start.
    let hasStarts: Bool

    func begin(_ output: inout LogOutput) throws { try output.add(Self.head.utf8) }

    func add(_ instance: LoggedInstance, to output: inout LogOutput) throws {
        var text = "<trace>" + Self.string("concept:name", instance.key)
        for (name, value) in instance.attributes { text += Self.string(name, value) }
        try output.add((text + "\n").utf8)
        var moments = instance.events.map { (time: $0.end, event: $0, rank: 1) }
        if hasStarts {
            moments += instance.events.map { (time: $0.start, event: $0, rank: 0) }
            moments.sort { ($0.time, $0.event.key, $0.rank) < ($1.time, $1.event.key, $1.rank) }
        }
        for (time, event, rank) in moments {
            let transition = rank == 0 ? "start" : event.isCompleted ? "complete" : "ate_abort"
            text = "<event>" + Self.string("concept:name", event.activity)
            text += Self.string("concept:instance", String(event.key))
            text += Self.string("lifecycle:transition", transition)
            text += Self.date("time:timestamp", time)
            if !hasStarts { text += Self.date("start_timestamp", event.start) }
            if let resource = event.resource { text += Self.string("org:resource", resource) }
            text += Self.string("elementId", event.elementID)
            text += Self.string("elementType", event.elementType)
            try output.add((text + "</event>\n").utf8)
        }
        try output.add("</trace>\n".utf8)
    }

    func end(_ output: inout LogOutput) throws { try output.add("</log>\n".utf8) }

    /// Some readers know no `Z`.
    private static func date(_ key: String, _ time: String) -> String {
        "<date key=\"\(key)\" value=\"\(time.dropLast())+00:00\"/>"
    }

    private static func string(_ key: String, _ value: String) -> String {
        "<string key=\"\(key)\" value=\"\(XMLText.escaped(value))\"/>"
    }
}
