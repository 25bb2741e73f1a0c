import CommandParsing
import DrillsFeature
import FeatureKit
import Gateway
import HTTPAPI
import IdentityFeature
import InstalledFeatures
import LakeFeature
import Node
import PluginsFeature
import SettingsFeature
import StateMachine
import System
import TestMode

/// `serve --test-mode` (`docs/internals/engine.md`).
extension ServeCommand {
    func serveTests(_ given: NodeConfiguration, logger: Logger) async throws {
        try TestFolder.checkIsForTests(data)
        try checkTestOptions()
        let run = ServerRun(options: self, logger: logger)
        try grpc.checkPort(beside: run.apiConfiguration())
        if let obstacle = PortProbe.obstacle(host: host, port: port) { throw run.listenFailure(obstacle) }
        proxy.apply(logger: logger)
        let stop = StopRequest(logger: logger)
        if stopAtEndOfInput { ServeCommand.watchInput() }
        let content = (installedFeatures + [TestModeFeature()]).apiContent
        let nodes = TestServer(in: try TestFolder(path: data), logger: logger) { plan in
            try await run.startTestNode(plan, given, serving: content, until: stop)
        }
        let server = try await nodes.open(clockAhead: given.clockAhead)
        logger.notice("test mode: any client can delete all data, and none is kept after a stop")
        let services: [(any Service)?] = [nodes, server, grpc.service(beside: server, logger: logger)]
        let running = ServiceRunner(services.compactMap { $0 })
        Task {
            for await _ in stop.due {}
            running.stop()
        }
        do { try await running.run() } catch { throw run.listenFailure("\(error)") }
    }

    /// Process Test sends no login, and what the others keep outside would not be purged.
    private func checkTestOptions() throws {
        let others: KeyValuePairs = [
            "--auth": login.auth, "--require-cluster": requireCluster, "--backup-dir": backups.backupDir != nil,
            "--lake": lake.isOn, "--ftps-port": ftps.ftpsPort != nil,
            "--allow-drill-faults": drills.allowDrillFaults,
        ]
        if let (name, _) = others.first(where: \.value) {
            throw ValidationError("--test-mode cannot be combined with \(name).")
        }
        // The folder would be read again in the middle of each test, and the clock could not go back after that.
        if plugins.hasFolder {
            throw ValidationError(
                "--test-mode cannot be combined with --plugins, because a purge removes them. Install and enable "
                    + "them at the start of each test."
            )
        }
    }
}

extension ServerRun {
    fileprivate func startTestNode(
        _ plan: TestNodePlan,
        _ given: NodeConfiguration,
        serving content: APIContent,
        until stop: StopRequest
    ) async throws -> TestNode {
        var configuration = given
        configuration.dataFolder = plan.folder
        configuration.clockAhead = plan.clockAhead
        configuration.clockMayBeMoved = true
        // Settings take effect at a restart, which keeps nothing here.
        configuration.options[SettingsHost.self] = nil
        // Made anew, because its services keep caches by key.
        var api = try apiConfiguration()
        api.spoolPath = "\(plan.folder)/spool"
        api.lastChangeID = plan.changeID
        api.services[TestServer.self] = plan.server
        let node = try await startNode(configuration)
        // Nothing is kept here, so no job would be repeated.
        let runner = startFeatures(of: node, configuration, in: &api, gate: nil) { true }
        return await TestNode(node, plan) { [api] commands in
            // Only that of the first node ever listens.
            let server = HTTPAPI.makeServer(
                serving: content,
                configuration: api,
                commands: commands,
                queries: node.queries,
                status: node.status,
                administration: node.administration,
                logger: logger,
                onServerRunning: { port in
                    await plan.server.listens(on: port)
                    printAddress(port, isSecure: api.tls != nil)
                    stop.serverListens()
                }
            )
            return TestNode.Front(api: server, services: runner) { port in
                announce(port, to: node, of: api)
            }
        }
    }
}
