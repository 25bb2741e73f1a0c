import Alarms
import HTTPAPI

/// One node's view of its cluster. A level is 0 if the server does not report it.
struct ClusterStatusMessage: APIMessage {
    var clusterID = ""
    var epoch: Int64 = 0
    var nodeID: UInt64 = 0
    var version = ""
    var notReadyReason: String?
    var lagReason: String?
    var state = ""
    var stateReason: String?
    var hold: HoldCause?
    var judged = ClusterVerdictMessage()
    var featureLevel: UInt32 = 0
    var supportedFeatureLevel: UInt32 = 0
    var isLevelKept: Bool?
    var heldBackBy: [UInt64] = []
    var groups: [GroupStatusMessage] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("clusterId", &self.clusterID, .text)
        visitor.field("epoch", &self.epoch, .integer)
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("version", &self.version, .text)
        visitor.nullable("notReadyReason", &self.notReadyReason, .text)
        visitor.nullable("lagReason", &self.lagReason, .text)
        visitor.field("state", &self.state, .text)
        visitor.nullable("stateReason", &self.stateReason, .text)
        visitor.optional("hold", &self.hold, .message)
        self.judged.fields(&visitor)
        visitor.field("featureLevel", &self.featureLevel, .integer)
        visitor.field("supportedFeatureLevel", &self.supportedFeatureLevel, .integer)
        visitor.optional("isLevelKept", &self.isLevelKept, .boolean)
        visitor.field("heldBackBy", &self.heldBackBy, .list(.integer))
        visitor.field("groups", &self.groups, .list(.message))
        visitor.describe("version", "state", "nodeId", after: "clusterId")
        visitor.describe("featureLevel", "supportedFeatureLevel", after: "epoch")
        visitor.describe("heldBackBy", "isLevelKept", after: "stateReason")
    }
}

struct HoldCause: APIMessage {
    var cause = ""
    var reason = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("cause", &self.cause, .text)
        visitor.field("reason", &self.reason, .text)
    }
}

struct GroupStatusMessage: APIMessage {
    var group: UInt32 = 0
    var leader: UInt64?
    var role = ""
    var isHealthy = false
    var term: UInt64 = 0
    var commitIndex: UInt64 = 0
    var appliedIndex: UInt64 = 0
    var behind: UInt64 = 0
    var leaderSilenceMilliseconds: Int64?
    var digest: String?
    var digestIndex: UInt64 = 0
    var state = ""
    var stateReason: String?
    var confirmedIndex: UInt64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .integer)
        visitor.nullable("leader", &self.leader, .integer)
        visitor.field("role", &self.role, .text)
        visitor.field("isHealthy", &self.isHealthy, .boolean)
        visitor.field("term", &self.term, .integer)
        visitor.field("commitIndex", &self.commitIndex, .integer)
        visitor.field("appliedIndex", &self.appliedIndex, .integer)
        visitor.field("behind", &self.behind, .integer)
        visitor.nullable("leaderSilenceMilliseconds", &self.leaderSilenceMilliseconds, .integer)
        visitor.nullable("digest", &self.digest, .text)
        visitor.field("digestIndex", &self.digestIndex, .integer)
        visitor.field("state", &self.state, .text)
        visitor.nullable("stateReason", &self.stateReason, .text)
        visitor.field("confirmedIndex", &self.confirmedIndex, .integer)
        visitor.describe("term", "commitIndex", "appliedIndex", "behind", "digestIndex", after: "group")
        visitor.describe("confirmedIndex", "role", "state", "isHealthy", after: "digestIndex")
    }
}

struct ClusterVerdictMessage: APIMessage {
    /// Empty in the status of release 0.5.0.
    var verdict = ""
    var findings: [ClusterFindingMessage] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("verdict", &self.verdict, .words(Judgement.Verdict.allCases.map { "\($0)" }))
        visitor.field("findings", &self.findings, .list(.message))
    }
}

struct ClusterFindingMessage: APIMessage {
    var subject = ""
    var nodeID: UInt64?
    var text = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("subject", &self.subject, .words(Judgement.Subject.allCases.map(\.rawValue)))
        visitor.optional("nodeId", &self.nodeID, .integer)
        visitor.field("text", &self.text, .text)
    }
}

struct StopVerdict: APIMessage {
    var nodeID: UInt64 = 0
    var canStop = false
    var reasons: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("canStop", &self.canStop, .boolean)
        visitor.field("reasons", &self.reasons, .list(.text))
    }
}

struct TimeConfirmation: APIMessage {
    var time = ""
    var nodes: [UInt64] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("time", &self.time, .dateText)
        visitor.field("nodes", &self.nodes, .list(.integer))
    }
}
