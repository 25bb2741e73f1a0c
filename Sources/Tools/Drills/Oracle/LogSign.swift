/// Words whose absence from the nodes' logs a drill takes for good news. If a server no longer wrote them, no drill
/// would notice: so a test looks for each of them in the server's sources.
enum LogSign: String, CaseIterable {
    case alarm = "alarm raised"
    case consensusAlarm = "consensus alarm"
    case outvoted = "has another state"
    case statesDiffer = "the members' states differ"

    /// What no node may say in a drill with these faults.
    static func contradictions(under faults: [FaultKind]) -> [LogSign] {
        faults.contains(.rotState) ? [.consensusAlarm] : [.consensusAlarm, .outvoted, .statesDiffer]
    }
}
