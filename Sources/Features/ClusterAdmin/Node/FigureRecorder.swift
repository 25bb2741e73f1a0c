import Alarms
import AlarmsFeature
import Basics
import CommandLineClient
import Gateway
package import HTTPAPI
import Node
import Records
import Synchronization
import System

/// Fills this node's `FigureHistory`.
package final class FigureRecorder: Sendable {
    private struct Sources {
        let health: any HealthGateway
        let inspection: any InspectionGateway
        var times: ResponseTimes
    }

    private let context: NodeContext
    private let sources = Mutex<Sources?>(nil)
    private let state = Mutex(FigureHistory())

    init(_ context: NodeContext) { self.context = context }

    var history: FigureHistory { state.withLock { $0 } }
    /// In milliseconds since 1970.
    var date: Int64 { context.clock.date.rawValue }

    /// Nothing is recorded before this is called.
    package func attach(to backend: Backend) {
        let services = backend.configuration.services
        let found = Sources(
            health: services.required((any HealthGateway).self),
            inspection: services.required((any InspectionGateway).self),
            times: ResponseTimes(of: backend)
        )
        sources.withLock { $0 = found }
    }

    func run() async {
        let start = ContinuousClock.now
        await every(.seconds(1), sleepsFirst: true) {
            guard let found = sources.withLock({ $0 }) else { return }
            let picture = found.health.picture
            let seconds = start.duration(to: .now) / Duration.seconds(1)
            state.withLock { $0.noteContacts(picture, at: date) }
            guard FigureHistory.slot(at: seconds) > history.slot else { return }
            let resources = await withTaskGroup(of: (NodeID, NodeResources?).self) { tasks in
                for entry in picture.nodes where entry.heartbeat != nil {
                    tasks.addTask { (entry.node, await self.inspect(entry, with: found.inspection)) }
                }
                var all: [NodeID: NodeResources] = [:]
                for await (node, measured) in tasks { all[node] = measured }
                return all
            }
            let time = sources.withLock { $0?.times.next() }
            state.withLock { $0.sample(picture, resources, time: time, at: seconds) }
        }
    }

    /// Also asks for the member's host name, once after each of its starts.
    private func inspect(_ entry: ClusterHealth.Entry, with inspection: any InspectionGateway) async -> NodeResources? {
        guard let resources = try? await inspection.figures(of: entry.node.rawValue) else { return nil }
        let known = history.members[entry.node]
        if known?.host == nil || known?.resources?.startTime != resources.startTime {
            let name = await host(of: entry)
            state.withLock { $0.members[entry.node]?.host = name }
        }
        return resources
    }

    private func host(of entry: ClusterHealth.Entry) async -> String? {
        guard entry.node != context.node else { return SystemInfo.hostName() }
        guard entry.heartbeat?.supportedLevel ?? 0 >= HostNameRequest.level else { return nil }
        return try? await context.ask(HostNameRequest(), of: entry.node, timeout: .seconds(1))
    }

    var peerHandler: PeerHandler { .atOnce(HostNameRequest.self) { _, _ in SystemInfo.hostName() } }
}

/// Asks a member for the name of its machine, which the runners there report too.
private struct HostNameRequest: EmptyPeerRequest {
    typealias Answer = String
    static let kind: UInt8 = 44
    static let level: UInt64 = 5
}
