import Alarms
import AlarmsFeature
import Basics
import DrillsModel
import Gateway
package import Node
import StateMachine
package import System

/// Sees to what a drill leaves behind, also one that has died: its alarm, and the way back from the standby site. Only
/// the leader of group 0 acts, and every step may be repeated.
package struct DrillKeeper: Service {
    /// Leases end by time, and the rows may be on other nodes, so there is no change to wake on.
    private static let interval = Duration.seconds(3)
    private static let timeout = Duration.seconds(20)
    /// In milliseconds. A switch-over later than this would surprise the operator.
    private static let returnPatience: Int64 = 3_600_000
    /// In milliseconds: for how long an interrupted restart may wait to be run again.
    private static let repeatPatience: Int64 = 900_000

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
            await every(Self.interval, sleepsFirst: true) {
                let picture = health.picture
                guard picture.leaders[.cluster] == picture.observer,
                    picture.nodes.allSatisfy({ $0.heartbeat?.supportedLevel ?? .max >= 4 }),
                    // A stale read wakes no group that is idle.
                    await !openDrills(.stale).isEmpty
                else { return }
                let drills = await openDrills(.linearizable)
                for drill in drills { await tend(drill, among: drills) }
            }
        }
    }

    private func openDrills(_ consistency: ReadConsistency) async -> [OpenDrill] {
        (try? await OpenDrill.all(node.queries, consistency)) ?? []
    }

    private func submit(_ command: some CommandKind) async {
        _ = await node.commands.submit(Command(command), options: RequestOptions(timeout: Self.timeout))
    }

    private func tend(_ drill: OpenDrill, among drills: [OpenDrill]) async {
        let now = health.board.now.rawValue
        guard drill.state != .running else {
            if drill.number("leaseEnd") <= now { await submit(EndDrill(drill.key, as: .abandoned)) }
            return
        }
        if drill.state == .abandoned, drill.purpose != nil {
            let later = drills.filter { $0.purpose != nil && $0.key > drill.key }
            // An upgrade that has reached all nodes or none leaves nothing that other alarms would miss.
            let versions = Set(health.picture.nodes.compactMap(\.heartbeat?.version))
            if later.contains(where: { $0.state == .passed }) || drill.purpose == .upgrade && versions.count == 1 {
                return await submit(CloseDrill(drill.key))
            }
            guard now >= drill.number("endDate") + Self.repeatPatience, !later.contains(where: { $0.state == .running })
            else { return }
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
            drill.purpose.map { "'thalweg cluster \($0)' was interrupted. Run it again." }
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
