import Alarms
import AlarmsFeature
import DrillsModel
import Gateway
import Health
import Identifiers
import Lifecycle
package import Logs
package import Node
import Outcomes
import StateMachine

/// Sees to what a drill leaves behind, also one that has died: its alarm, and the way back from the standby site. Only
/// the leader of group 0 acts, and every step may be repeated.
package struct DrillKeeper: Service {
    /// Leases end by time, and the rows may be on other nodes, so there is no change to wake on.
    private static let interval = Duration.seconds(3)
    private static let timeout = Duration.seconds(20)
    /// In milliseconds. A switch-over later than this would surprise the operator.
    private static let returnPatience: Int64 = 3_600_000

    private struct OpenDrill {
        let row: ViewRow

        func number(_ field: String) -> Int64 {
            if case .integer(let number) = row.values[View.drill.position(field)] { number } else { 0 }
        }

        func text(_ field: String) -> String {
            if case .text(let text) = row.values[View.drill.position(field)] { text } else { "" }
        }

        var key: Key { Key(number("drillKey")) }
        var state: DrillState? { DrillState.allCases.first { $0.word == text("state") } }
    }

    private let node: ThalwegNode
    private let health: any HealthGateway
    private let logger: Logger

    package init(node: ThalwegNode, logger: Logger) {
        self.node = node
        self.logger = logger
        health = node.services.required((any HealthGateway).self)
        node.services[FaultNotices.self]?.attach(health: health, status: node.status)
    }

    package func run() async throws {
        try? await untilStopRequested {
            while true {
                try await Task.sleep(for: Self.interval)
                let picture = health.picture
                guard picture.leaders[.cluster] == picture.observer,
                    picture.nodes.allSatisfy({ $0.heartbeat?.supportedLevel ?? .max >= 4 }),
                    // A stale read wakes no group that is idle.
                    await !openDrills(.stale).isEmpty
                else { continue }
                for drill in await openDrills(.linearizable) { await tend(drill) }
            }
        }
    }

    private func openDrills(_ consistency: ReadConsistency) async -> [OpenDrill] {
        let filter = SearchFilter.compare(field: View.drill.position("isOpen"), .equal, values: [.integer(1)])
        let page = try? await node.queries.search(SearchRequest(view: .drill, filter: filter), consistency: consistency)
        return page?.rows.map(OpenDrill.init) ?? []
    }

    private func submit(_ command: some CommandKind) async {
        _ = await node.commands.submit(Command(command), options: RequestOptions(timeout: Self.timeout))
    }

    private func tend(_ drill: OpenDrill) async {
        let now = health.board.now.rawValue
        guard drill.state != .running else {
            if drill.number("leaseEnd") <= now { await submit(EndDrill(drill.key, as: .abandoned)) }
            return
        }
        for change in alarmChanges(drill) {
            guard await health.change(change, by: nil, timeout: Self.timeout) == .done else { return }
        }
        let home = drill.text("homeSites").split(separator: "\n").map(String.init)
        if !home.isEmpty, now < drill.number("endDate") + Self.returnPatience, await !switchBack(to: home) { return }
        await submit(CloseDrill(drill.key))
    }

    private func alarmChanges(_ drill: OpenDrill) -> [AlarmChange] {
        let what = drill.state == .abandoned ? "stopped without a report" : "has failed"
        let scenario = drill.text("scenario")
        let text =
            RestartPlan.Purpose(rawValue: scenario).map { "'thalweg cluster \($0)' was interrupted. Run it again." }
            ?? "The drill '\(scenario)' \(what): see 'thalweg drill show \(drill.key)'."
        let finding = AlarmKind.drillFailed.finding(.warning, "drill-\(scenario)", text)
        switch drill.state {
        case .failed, .abandoned: return [.seen(finding)]
        case .passed: return [.gone(alarm: finding.id), .clear(alarm: finding.id)]
        case .running, .aborted, nil: return []
        }
    }

    /// - Returns: whether the cluster runs at these sites now.
    private func switchBack(to home: [String]) async -> Bool {
        guard node.services[HoldService.self]?.hold.isHeld != true else { return false }
        let outcome = await node.administration.changePlacement(.switchOver(sites: home), timeout: Self.timeout)
        guard outcome != .done else { return true }
        logger.warning("cannot switch back after a drill yet", metadata: ["outcome": "\(outcome)"])
        // One voter beside those of several sites looks like a chosen layout, so that switch-over is finished first.
        let members = health.picture.nodes.map(\.member)
        let voting = Set(members.filter(\.isVoter).compactMap(\.site))
        if case .impossible = outcome, !voting.isSubset(of: home), !voting.isDisjoint(with: home) {
            let standby = Set(members.compactMap(\.site)).subtracting(home).sorted()
            _ = await node.administration.changePlacement(.switchOver(sites: standby), timeout: Self.timeout)
        }
        return false
    }
}
