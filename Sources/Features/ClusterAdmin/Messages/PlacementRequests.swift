import HTTPAPI
import ProcessEngine

struct GroupGrowthRequest: APIMessage {
    var total = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("total", &self.total, .group)
    }
}

struct ReplicaMoveRequest: APIMessage {
    var group = 0
    var from = 0
    var to = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .group)
        visitor.field("from", &self.from, .node)
        visitor.field("to", &self.to, .node)
    }
}

struct NodeDrainRequest: APIMessage {
    var nodeID = 0
    var isDraining = true

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .node)
        visitor.defaulted("isDraining", &self.isDraining, .boolean)
    }
}

struct GroupDrainRequest: APIMessage {
    var group = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .group)
    }
}

struct BalanceRequest: APIMessage {
    var replicationFactor: Int?
    var replaceAfterMilliseconds: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("replicationFactor", &self.replicationFactor, .integer(in: 3...5))
        visitor.optional("replaceAfterMilliseconds", &self.replaceAfterMilliseconds, .integer(from: 0))
    }
}

struct MovesPauseRequest: APIMessage {
    var isPaused = true

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("isPaused", &self.isPaused, .boolean)
    }
}

struct SwitchOverRequest: APIMessage {
    var sites: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("sites", &self.sites, .list(.text, limit: 64).lenient)
    }
}

extension MemberForm where Value == Int {
    /// The number of a group that keeps instances.
    fileprivate static var group: Self { Self.integer(in: 1...GroupCounts.limit) }
}
