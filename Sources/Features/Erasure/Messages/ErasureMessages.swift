import CommandLineClient
import Erasure
import HTTPAPI
import StateMachine

struct NewErasure: APIMessage {
    var instances: [Key] = []
    var others: [Key] = []
    var reference = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("processInstanceKeys", &self.instances, .list(.key, limit: ErasureRecord.keyLimit))
        visitor.defaulted("otherKeys", &self.others, .list(.key, limit: ErasureRecord.keyLimit))
        visitor.defaulted("reference", &self.reference, .text)
    }
}

struct ErasureReport: APIMessage {
    enum State: String, CaseIterable {
        case open = "OPEN"
        case completed = "COMPLETED"
    }

    var key = Key(0)
    var reference = ""
    var actor: String?
    var creationDate = ""
    var completionDate: String?
    var state = State.open
    var instances: [Key] = []
    var others: [Key] = []
    var places: [ErasedPlace] = []
    var beyondReach: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("erasureKey", &self.key, .key)
        visitor.field("reference", &self.reference, .text)
        visitor.nullable("actor", &self.actor, .text)
        visitor.field("creationDate", &self.creationDate, .dateText)
        visitor.nullable("completionDate", &self.completionDate, .dateText)
        visitor.field("state", &self.state, .word)
        visitor.field("processInstanceKeys", &self.instances, .list(.key))
        visitor.field("otherKeys", &self.others, .list(.key))
        visitor.field("places", &self.places, .list(.message))
        visitor.field("beyondReach", &self.beyondReach, .list(.text))
    }

    /// One line.
    var summary: String {
        let instances = TerminalText.counted(self.instances.count, "instance")
        let items = instances + ", " + TerminalText.counted(self.others.count, "other item")
        let about = self.reference.isEmpty ? "" : " (\(TerminalText.sanitized(self.reference)))"
        return "erasure \(self.key)\(about) of \(self.creationDate): \(items), \(self.state.rawValue.lowercased())"
    }

    /// The whole report, in lines.
    var text: [String] {
        [self.summary] + self.places.map { "  " + $0.text } + ["not erased:"] + self.beyondReach.map { "  " + $0 }
    }
}

struct ErasedPlace: APIMessage {
    enum State: String, CaseIterable {
        case erased = "ERASED"
        case pending = "PENDING"
        case held = "HELD"
        case expires = "EXPIRES"
    }

    var place = ""
    var node: Int64?
    var state = State.pending
    var date: String?
    var note = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("place", &self.place, .text)
        visitor.nullable("node", &self.node, .integer)
        visitor.field("state", &self.state, .word)
        visitor.nullable("date", &self.date, .dateText)
        visitor.field("note", &self.note, .text)
    }

    var text: String {
        let outcome =
            switch self.state {
            case .erased: "erased on \(self.date ?? "")"
            case .expires: "expires on \(self.date ?? "")"
            case .held: "held until \(self.note)"
            case .pending: "pending: \(TerminalText.sanitized(self.note))"
            }
        return (self.node.map { "node \($0), " } ?? "") + "\(self.place): \(outcome)"
    }
}
