import Basics
import HTTPAPI
import JSON

/// One thing that somebody did to an instance, or that happened to it.
struct StoryLine {
    static let shape: Shape = [
        "time": .date, "actor elementId": .text.orNull, "action detail": .text, "processInstanceKey": .key,
    ]

    var time: Int64
    /// Nil for the engine itself, and without login.
    var actor: String?
    var action: String
    var instance: String
    var elementID: String?
    var detail = ""

    var json: JSONValue {
        JSONValue(members: [
            "time": .string(DateTime.text(time)), "actor": actor.map { .string($0) } ?? .null,
            "action": .string(action), "processInstanceKey": .string(instance),
            "elementId": elementID.map { .string($0) } ?? .null, "detail": .string(detail),
        ])
    }
}
