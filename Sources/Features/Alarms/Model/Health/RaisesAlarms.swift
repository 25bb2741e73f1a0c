package import Basics

/// A feature with alarms of its own.
package protocol RaisesAlarms {
    var alarms: [AlarmKind] { get }
}

/// One that finds them in what a node measures about itself. The findings travel in the node's heartbeats.
package protocol ChecksNode: RaisesAlarms, Sendable {
    func findings(about node: NodeID, facts: NodeFacts, policy: AlarmPolicy) -> [Finding]
}

/// One that finds them in the backlog of the groups that a node leads. No feature is both.
package protocol ChecksBacklog: RaisesAlarms, Sendable {
    func findings(in backlog: NodeFacts.Backlog, policy: AlarmPolicy) -> [Finding]
}
