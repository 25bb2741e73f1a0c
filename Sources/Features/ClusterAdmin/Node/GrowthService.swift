import Alarms
import AlarmsFeature
import DrillsModel
import Gateway
package import Node
import StateMachine
import System

/// Runs the node's `GrowthKeeper`, tells it of upgrades and drills, and announces the groups that it adds.
package struct GrowthService: Service {
    private static let announcement = Duration.seconds(600)

    private let node: ThalwegNode
    private let health: any HealthGateway

    package init(node: ThalwegNode) {
        self.node = node
        health = node.services.required((any HealthGateway).self)
    }

    package func run() async throws {
        try? await untilStopRequested {
            var keeper = node.growthKeeper
            var ending: Task<Void, any Error>?
            defer { ending?.cancel() }
            await keeper.run(isWaiting: isWaiting) { text in
                let finding = AlarmKind.groupsAdded.finding(.info, "cluster", text)
                health.report(finding, by: finding.id)
                ending?.cancel()
                ending = Task {
                    try await Task.sleep(for: Self.announcement)
                    health.report(nil, by: finding.id)
                }
            }
            // The keeper of a single server has nothing to do, and a service that ends stops the node.
            try await stopRequested()
        }
    }

    /// Restarts and upgrades in turn are recorded as drills. An upgrade by hand shows in the nodes' versions.
    private func isWaiting() async -> Bool {
        let heartbeats = health.picture.nodes.compactMap(\.heartbeat)
        guard Set(heartbeats.map(\.version)).count <= 1,
            heartbeats.allSatisfy({ $0.supportedLevel <= node.featureLevel })
        else { return true }
        let page = try? await node.queries.search(.openDrills, consistency: .stale)
        return page?.rows.isEmpty != true
    }
}
