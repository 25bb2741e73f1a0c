import JSON
import ProcessKit

/// Decides whether a cluster can take a fault. Pure.
enum Fitness {
    /// Warnings that mean less redundancy, or a node that may not start again.
    private static let warnings: Set = [
        "link-down", "replica-lag", "disk-stalled", "file-damage", "settings-unusable", "clock-skew",
    ]

    /// - Parameters:
    ///   - statuses: each node's own.
    ///   - nodes: as one node's failure detector sees them.
    static func problems(statuses: [JSONValue], nodes: [JSONValue], alarms: [JSONValue], placement: JSONValue)
        -> [String]
    {
        var found: [String] = []
        for status in statuses {
            // An even number of voters takes a fault as well as the odd one below it.
            let findings = (status["findings"].arrayValue ?? []).filter { $0.text("subject") != "voters" }
            // Release 0.5.0 does not list the others among its findings.
            let others = [
                status["hold"]["reason"], status["notReadyReason"], status["stateReason"], status["lagReason"],
            ]
            let reasons = findings.map { $0["text"] } + others
            guard let reason = reasons.lazy.compactMap(\.stringValue).first else { continue }
            found.append("node \(status.integer("nodeId") ?? 0): \(reason)")
        }
        for node in nodes where node.text("state") != "up" {
            found.append("node \(node.integer("nodeId") ?? 0) is \(node.text("state"))")
        }
        for alarm in alarms where alarm["present"].boolValue == true && alarm.text("kind") != "process" {
            guard alarm.text("severity") == "critical" || Self.warnings.contains(alarm.text("kind")) else { continue }
            found.append("alarm \(alarm.text("id")): \(alarm.text("summary"))")
        }
        let moves = (placement["moves"].arrayValue ?? []) + (placement["slotMoves"].arrayValue ?? [])
        if moves.contains(where: { $0.text("state") == "moving" }) { found.append("replicas or slots are moving") }
        return found
    }
}
