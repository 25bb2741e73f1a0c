package import Alarms
package import Basics
package import StateMachine

/// The alarms as one node has them at one moment.
package struct AlarmSnapshot: Sendable {
    package var registry: AlarmRegistry
    /// Whether they are only what this node knows or keeps on its own.
    package var isWithoutQuorum: Bool
    package var now: GroupTime
    package var runbook: String
    package var kinds: AlarmKinds
    /// The names of the node's channels.
    package var channels: [String]
}

/// Reports which nodes are up and which alarms are open. Reading needs neither a quorum nor a disk.
package protocol HealthGateway: Sendable {
    var picture: ClusterHealth { get }
    var verdict: HealthVerdict { get }
    var board: AlarmSnapshot { get }

    /// Why the cluster could not do without this member now; empty if it could. Probes the other members.
    func obstacles(toStopping node: NodeID) async -> [String]
    /// Sets another feature's finding, until the same reporter passes nil. If it lasts, it becomes an alarm.
    func report(_ finding: Finding?, by reporter: String)
    func change(_ change: AlarmChange, by subject: String?, timeout: Duration) async -> RequestOutcome
    /// Says which chore is running, if any.
    func note(_ chore: Chore?)
    /// For so long, this node takes the other's absence for a drill.
    func markAsDrill(_ node: NodeID, for duration: Duration)
    /// The alarm that the node's absence in a drill raises, and the channels that get it.
    func drillAlarm(of node: NodeID) -> (id: String, channels: [String])
    /// Sends a test notification from this node, and waits for the receiver.
    func test(channel: String) async -> RequestOutcome
}
