import Basics
import JSON
import RaftCore
import ReplicaCore
import StateMachine

/// The decoded content of a log entry, for display.
struct LoggedEntry {
    /// By the group's clock; only events have one.
    private(set) var time: GroupTime?
    private(set) var events: [(name: String, fields: JSONObject)] = []
    /// Describes an entry without events, or why decoding stopped.
    private(set) var note: String?

    init(_ entry: LogEntry, by catalogue: Catalogue) {
        if entry.kind != .normal {
            note = LoggedEntry.members(entry)
        } else if entry.payload.isEmpty {
            note = "a leader begins its term"
        } else if MarkerEntry.isMarker(entry.payload) {
            note = LoggedEntry.marker(entry.payload)
        } else {
            readEvents(entry.payload, by: catalogue)
        }
    }

    private mutating func readEvents(_ payload: [UInt8], by catalogue: Catalogue) {
        do {
            time = try BatchEntry.time(of: payload)
            try BatchEntry.decode(
                payload,
                by: catalogue,
                event: { event in
                    events.append(("\(type(of: event.content))", try LoggedFields.object(of: event)))
                }
            )
        } catch {
            // A newer version may have written it. Show the events decoded so far.
            note = "\(error)"
        }
    }

    private static func members(_ entry: LogEntry) -> String {
        guard let change = try? ConfigurationChange(of: entry) else { return "a change of members that cannot be read" }
        guard !change.steps.isEmpty else { return "the change of members is complete" }
        let steps = change.steps.map { step in
            switch step.operation {
            case .addVoter: "node \(step.node) gets a vote"
            case .addLearner: "node \(step.node) becomes a learner"
            case .remove: "node \(step.node) is removed"
            case .update: "node \(step.node) has news"
            }
        }
        let address = change.context.isEmpty ? "" : " (\(String(decoding: change.context, as: UTF8.self)))"
        return steps.joined(separator: ", ") + address
    }

    private static func marker(_ payload: [UInt8]) -> String {
        switch try? MarkerEntry(decoding: payload) {
        case .check: "members compare their states"
        case .void(let index): "entry \(index) counts as empty"
        case .choose(let node): "an operator says that the state of node \(node) is right"
        case nil: "a marker that cannot be read"
        }
    }

    // MARK: Output

    /// One line: the kinds of events in order, with a count for each run.
    var summary: String {
        var kinds: [(name: String, count: Int)] = []
        for event in events {
            if kinds.last?.name == event.name {
                kinds[kinds.count - 1].count += 1
            } else {
                kinds.append((event.name, 1))
            }
        }
        let words = kinds.map { $0.count == 1 ? $0.name : "\($0.count) × \($0.name)" }
        return (words + [note].compactMap { $0 }).joined(separator: ", ")
    }

    /// Adds the full content to a JSON object.
    func add(to document: inout JSONObject) {
        if let time { document.set("time", .string(LoggedFields.text(of: time))) }
        if !events.isEmpty {
            let list = events.map { event in
                JSONValue(members: ["event": .string(event.name), "fields": .object(event.fields)])
            }
            document.set("events", .array(list))
        }
        if let note { document.set("note", .string(note)) }
    }
}
