import JSON
import StateMachine

/// What a schedule waits for that does not go by time.
enum Trigger: Hashable {
    case webhook
    case after(schedule: String, outcomes: Set<RunState>)
    case message(name: String)
    case file(FileTrigger)
    case object(ObjectTrigger)

    static let kinds = ["webhook", "after", "message", "file", "object"]
    /// The variable that tells an instance what has triggered it.
    static let variable = "trigger"
    /// Schedules that follow the same one, or wait for the same message: all get their run in one transaction.
    static let fanOut = 16

    private static let outcomes: [String: RunState] = [
        "completed": .completed, "canceled": .canceled, "failed": .failed,
    ]

    /// Nil for a kind that goes by time.
    init?(_ kind: String, _ given: Properties) throws(Rejection) {
        func part(_ allowed: String...) throws(Rejection) -> Properties {
            try Properties(given[kind] ?? .null, allowed: allowed, path: kind + ".")
        }
        switch kind {
        case "webhook":
            // Whoever takes the request has taken the secret out: definitions are shown.
            let own = try part("secret")
            guard own["secret"] == nil else { throw .invalid("Expected a definition without its secret") }
            self = .webhook
        case "after":
            let own = try part("schedule", "on")
            guard let name = try own.name("schedule") else { throw own.mismatch("schedule", "a name") }
            let outcomes = try own.values("on", limit: 3, Self.outcomes.keys.sorted().quoted) { Self.outcomes[$0] }
            guard outcomes != [] else { throw own.mismatch("on", "at least one outcome") }
            self = .after(schedule: name, outcomes: Set(outcomes ?? [.completed]))
        case "message":
            let own = try part("name")
            guard let name = try own.text("name", limit: 256) else { throw own.mismatch("name", "a text") }
            self = .message(name: name)
        case "file": self = .file(try FileTrigger(part("pattern", "stableFor")))
        case "object": self = .object(try ObjectTrigger(part("collection", "prefix", "on")))
        default: return nil
        }
    }

    /// By this its schedule is found when the event comes.
    var source: String {
        switch self {
        case .webhook: "webhook"
        case .after(let schedule, _): "after \(schedule)"
        case .message(let name): "message \(name)"
        case .file: FileTrigger.source
        case .object(let trigger): "object \(trigger.collection)"
        }
    }
}
