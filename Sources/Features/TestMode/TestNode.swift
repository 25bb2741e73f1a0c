import Foundation
package import Gateway
package import HTTPAPI
package import Node
package import System

/// How `serve` is to start one node of a server in test mode.
package struct TestNodePlan: Sendable {
    package let folder: String
    /// Milliseconds to add to the machine's clock.
    package let clockAhead: Int64
    /// For the topology; nil before the first purge.
    package let changeID: Int?
    /// For the routes of `TestModeFeature`.
    package let server: TestServer
}

/// A node that has started, with its API. It serves the time from one purge to the next.
package struct TestNode: Sendable {
    /// What `serve` puts in front of a node.
    package struct Front: Sendable {
        let api: any APIServer
        let services: ServiceRunner
        let announce: @Sendable (_ port: Int) -> Void

        /// - Parameter services: they run only while the node serves.
        package init(api: any APIServer, services: [any Service], announce: @escaping @Sendable (_ port: Int) -> Void) {
            self.api = api
            self.services = ServiceRunner(services)
            self.announce = announce
        }
    }

    let node: ThalwegNode
    let plan: TestNodePlan
    let commands: RecordedCommands
    let front: Front
    private var running: Task<Void, Never>?

    /// Returns when the node takes commands.
    ///
    /// - Parameter front: gets the gateway through which the API must send its commands.
    package init(_ node: ThalwegNode, _ plan: TestNodePlan, front: (any CommandGateway) -> Front) async {
        // However far a test moves the clock, it can still assert on what has ended.
        node.clock.holdExpiry(true)
        self.node = node
        self.plan = plan
        self.commands = RecordedCommands(node.commands)
        self.front = front(self.commands)
        let end = ContinuousClock.now + .seconds(30)
        await waitUntil(pause: .milliseconds(5), deadline: end) { await node.status.notReadyReason() == nil }
    }

    mutating func begin(on port: Int, logger: Logger) {
        front.announce(port)
        running = Task.detached { [services = front.services] in
            do { try await services.run() } catch {
                logger.error("a service has failed", metadata: ["error": "\(error)"])
            }
        }
    }

    /// Stops the node and deletes its data.
    func discard() async {
        front.services.stop()
        await running?.value
        await node.stop()
        try? await offload { [folder = plan.folder] in try FileManager.default.removeItem(atPath: folder) }
    }
}
