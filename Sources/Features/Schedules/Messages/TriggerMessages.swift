import HTTPAPI
import Schedules

struct TriggerLetterChoice: APIMessage {
    /// Nil for all dead letters of the trigger.
    var key: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("deadLetterKey", &self.key, .keyText)
    }
}

struct ChangedTriggerLetters: APIMessage {
    var count: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("count", &self.count, .integer)
    }
}

struct WebhookOutcome: APIMessage {
    var result = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("result", &self.result, .words(["CREATED", "DUPLICATE", "SKIPPED"]))
    }
}

struct WatchSeekRequest: APIMessage {
    var position = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("to", &self.position, .name)
    }
}

struct WatchOpeningRequest: APIMessage {
    var token = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("watchToken", &self.token, .name)
    }
}

struct WatchPollRequest: APIMessage {
    var runner = ""
    /// In milliseconds.
    var lease: Int64 = 0
    var types: [String] = []
    var running: [String] = []
    var healthy: [String] = []
    var declined: [String] = []
    var failures: [ReportedWatchFailure] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("runner", &self.runner, .name)
        visitor.field("lease", &self.lease, .integer(in: 1_000...3_600_000))
        visitor.defaulted("types", &self.types, .list(.name, limit: 2 * PollWatches.watchLimit))
        visitor.defaulted("running", &self.running, .list(.name, limit: 2 * PollWatches.watchLimit))
        visitor.defaulted("healthy", &self.healthy, .list(.name, limit: 2 * PollWatches.watchLimit))
        visitor.defaulted("declined", &self.declined, .list(.name, limit: 10 * PollWatches.watchLimit))
        visitor.defaulted("failures", &self.failures, .list(.message, limit: 2 * PollWatches.watchLimit))
    }
}

struct ReportedWatchFailure: APIMessage {
    var token = ""
    var error = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("watchToken", &self.token, .name)
        visitor.field("error", &self.error, .text.lenient)
    }
}
