import HTTPAPI
import Schedules
import StateMachine

struct SavedSchedule: APIMessage {
    var key = Key(0)
    var result = ""
    var warnings: [String]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("scheduleKey", &self.key, .key)
        visitor.field("result", &self.result, .savingResult)
        visitor.optional("warnings", &self.warnings, .list(.text))
        visitor.describe("scheduleKey", after: "result")
    }
}

struct SavedCalendar: APIMessage {
    var key = Key(0)
    var result = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("calendarKey", &self.key, .key)
        visitor.field("result", &self.result, .savingResult)
        visitor.describe("calendarKey", after: "result")
    }
}

extension MemberForm<String> {
    fileprivate static var savingResult: Self { .words(["CREATED", "CHANGED", "UNCHANGED"]) }
}

/// Asks for the next instants of a stored schedule, or of the `definition`.
struct SchedulePreviewRequest: APIMessage {
    var name: String?
    var from: String?
    var definition: [UInt8]?
    var count: Int64 = 10

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional(
            "name",
            &self.name,
            .name.checked { try $0.has("definition") ? $0.string($1) : $0.requiredString($1) }
        )
        visitor.optional("from", &self.from, .name)
        visitor.optional("definition", &self.definition, .raw(ScheduleRoutes.scheduleShape))
        visitor.defaulted("count", &self.count, .integer(in: 1...PreviewSchedule.countLimit))
    }
}

struct PreviewedScheduleRun: APIMessage {
    var scheduledDate = ""
    var localDate = ""
    /// Nil for a run that is skipped.
    var startDate: String?
    var reason: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("scheduledDate", &self.scheduledDate, .dateText)
        visitor.field("localDate", &self.localDate, .dateText)
        visitor.nullable("startDate", &self.startDate, .dateText)
        visitor.nullable("reason", &self.reason, .text)
    }
}

struct SchedulePauseRequest: APIMessage {
    var reason: String?
    var dropsQueued = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("reason", &self.reason, .text)
        visitor.defaulted("dropQueued", &self.dropsQueued, .boolean)
    }
}

struct ScheduleResumptionRequest: APIMessage {
    var catchesUp = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("catchUp", &self.catchesUp, .boolean)
    }
}

struct ScheduleRunRequest: APIMessage {
    var variables: [UInt8]?
    var ignoresOverlap = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("variables", &self.variables, .raw(.variables))
        visitor.defaulted("ignoreOverlap", &self.ignoresOverlap, .boolean)
    }
}

struct StartedScheduleRun: APIMessage {
    var key = Key(0)
    var instanceKey = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("runKey", &self.key, .key)
        visitor.field("processInstanceKey", &self.instanceKey, .keyText)
    }
}

struct ScheduleBackfillRequest: APIMessage {
    var from = ""
    var until = ""
    var isForced: Bool?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("from", &self.from, .name)
        visitor.field("until", &self.until, .name)
        visitor.optional("force", &self.isForced, .boolean)
    }
}

struct BackfilledRuns: APIMessage {
    var queued: Int64 = 0
    var alreadyRun: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("queued", &self.queued, .integer)
        visitor.field("alreadyRun", &self.alreadyRun, .integer)
    }
}
