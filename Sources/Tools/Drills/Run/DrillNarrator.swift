import ProcessKit

/// A live progress event of a drill.
enum DrillEvent: Hashable, Sendable {
    /// The status of the load.
    struct Standing: Hashable, Sendable {
        /// The node that claims to be the leader, from 0.
        var leader: Int?
        var acknowledgedCommands: Int
        var instancesBegun: Int
        /// Nil when no node can say.
        var instancesActive: Int?
    }

    /// One node that runs.
    struct NodeIntroduction: Hashable, Sendable {
        var node: Int
        var name: String
        var process: Int32?
        var address: HTTPAddress
        var data: String
    }

    case note(String)
    case ready([NodeIntroduction])
    case role(RoleChange)
    case struck(FaultKind, target: String, at: Double)
    /// A command sent after the fault was acknowledged, this many seconds after it.
    case recovered(FaultKind, seconds: Double)
    case returned([Int], processes: [Int32?])
    case crashed(Int, String)
    case standing(Standing)
    case loadIsOver(Standing)
}

/// Reports a drill's progress to the user. Called from many threads.
protocol DrillNarrator: Sendable {
    /// Whether standings should count instances, which costs a search.
    var countsInstances: Bool { get }
    func begin(_ stopwatch: Stopwatch)
    func report(_ event: DrillEvent)
}
