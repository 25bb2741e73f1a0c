package import HTTPAPI

/// What every request of a restart in turn says.
struct RestartTerms: APIMessage {
    var acceptsPause = false
    var keepsLevel = false
    /// Left out unless it is set, because release 0.5.0 refuses it.
    var isNodesOnly: Bool?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("acceptPause", &self.acceptsPause, .boolean)
        visitor.defaulted("keepLevel", &self.keepsLevel, .boolean)
        visitor.optional("nodesOnly", &self.isNodesOnly, .boolean)
    }
}

struct RestartBeginning: APIMessage {
    var terms = RestartTerms()
    var isUpgrade = false
    var isDryRun = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        self.terms.fields(&visitor)
        visitor.defaulted("isUpgrade", &self.isUpgrade, .boolean)
        visitor.defaulted("dryRun", &self.isDryRun, .boolean)
    }
}

/// What the check of all nodes has found.
package struct RestartOutlook: APIMessage {
    /// Nil after a dry run.
    package var drillKey: String?
    package var version = ""
    package var isNeeded = false
    package var restartsNodes = true
    package var pauses = false
    package var isLevelKept = false
    package var notes: [String] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("drillKey", &self.drillKey, .keyText)
        visitor.field("version", &self.version, .text)
        visitor.field("isNeeded", &self.isNeeded, .boolean)
        visitor.field("restartsNodes", &self.restartsNodes, .boolean)
        visitor.field("pauses", &self.pauses, .boolean)
        visitor.field("isLevelKept", &self.isLevelKept, .boolean)
        visitor.field("notes", &self.notes, .list(.text))
    }
}

struct RestartStepMessage: APIMessage {
    var state = ""
    var message = ""
    var completed = 0
    var total = 0
    var restartedRunners: [String] = []
    var featureLevel: UInt32 = 0
    var isLevelKept = false
    var notes: [String] = []
    var awaitedJobs: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("state", &self.state, .words(["WAITING", "RESTARTING", "DONE", "FAILED"]))
        visitor.field("message", &self.message, .text)
        visitor.field("completed", &self.completed, .integer)
        visitor.field("total", &self.total, .integer)
        visitor.field("restartedRunners", &self.restartedRunners, .list(.text))
        visitor.field("featureLevel", &self.featureLevel, .integer)
        visitor.field("isLevelKept", &self.isLevelKept, .boolean)
        visitor.field("notes", &self.notes, .list(.text))
        visitor.optional("awaitedJobs", &self.awaitedJobs, .text)
        visitor.describe("restartedRunners", after: "isLevelKept")
    }
}

/// What a subcommand prints after the last step.
package struct RestartSummary: APIMessage {
    package var restarted: [String] = []
    package var featureLevel: UInt32 = 0
    package var isLevelKept = false
    package var notes: [String] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("restarted", &self.restarted, .list(.text))
        visitor.field("featureLevel", &self.featureLevel, .integer)
        visitor.field("isLevelKept", &self.isLevelKept, .boolean)
        visitor.field("notes", &self.notes, .list(.text))
    }
}

/// The level that the cluster rises to.
package struct RisingLevel: APIMessage {
    package var featureLevel: UInt32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("featureLevel", &self.featureLevel, .integer)
    }
}
