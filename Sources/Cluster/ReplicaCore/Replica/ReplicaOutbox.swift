import Basics
import StateMachine

/// What a replica and its parts produce for the host: the actions of the current step, in order, and the statistics.
final class ReplicaOutbox {
    private var actions: [ReplicaAction] = []
    var statistics = ReplicaStatistics()

    var isEmpty: Bool { actions.isEmpty }

    /// Whether there are actions that should not wait for further work in this step.
    var hasUrgentActions: Bool {
        actions.contains { action in
            switch action {
            case .persist, .send, .answer, .save: true
            default: false
            }
        }
    }

    func add(_ action: ReplicaAction) { actions.append(action) }
    func add(contentsOf more: [ReplicaAction]) { actions += more }
    func answer(_ id: RequestID, _ outcome: RequestOutcome) { actions.append(.answer(id, outcome)) }
    func report(_ report: ReplicaReport) { actions.append(.report(report)) }

    func takeAll() -> [ReplicaAction] {
        defer { actions.removeAll(keepingCapacity: true) }
        return actions
    }
}
