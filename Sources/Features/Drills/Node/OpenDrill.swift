import Alarms
import Basics
import DrillsModel
import Gateway
import StateMachine

/// A drill or restart that is running, or whose effects are still to be seen to.
struct OpenDrill {
    let row: ViewRow

    static func all(_ queries: any QueryGateway, _ consistency: ReadConsistency) async throws -> [OpenDrill] {
        try await queries.search(.openDrills, consistency: consistency).rows.map(OpenDrill.init)
    }

    func number(_ field: String) -> Int64 { row.integer(field, of: .drill) ?? 0 }
    func text(_ field: String) -> String { row.text(field, of: .drill) }

    var key: Key { Key(number("drillKey")) }
    var state: DrillState? { DrillState.allCases.first { $0.word == text("state") } }
    /// Nil for a drill.
    var purpose: RestartPlan.Purpose? { RestartPlan.Purpose(rawValue: text("scenario")) }
    var chore: Chore { purpose == .upgrade ? .upgrade : .restart }
}
