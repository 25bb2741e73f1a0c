/// Words whose absence from the nodes' logs a drill takes for good news. If a server no longer wrote them, no drill
/// would notice: so a test looks for each of them in the server's sources.
enum LogSign: String, CaseIterable {
    case alarm = "alarm raised"
    case consensusAlarm = "consensus alarm"
    case outvoted = "has another state"
    case statesDiffer = "the members' states differ"

    /// What nodes have said that none may say in a drill with these faults. A state that differs is repaired within
    /// moments: only the log tells.
    ///
    /// - Parameter logs: the lines of each node, from node 1 on.
    static func contradictions(in logs: [[Substring]], under faults: [FaultKind]) -> [Finding] {
        let signs: [LogSign] =
            faults.contains(.rotState) ? [.consensusAlarm] : [.consensusAlarm, .outvoted, .statesDiffer]
        return logs.enumerated().flatMap { node, lines in
            lines.filter { line in signs.contains { line.contains($0.rawValue) } }
                .prefix(3).map { Finding(.wrong, "node \(node + 1) says: \($0.prefix(400))") }
        }
    }
}
