import AlarmsFeature
import ClusterAdminFeature
import ConnectorsFeature
import DoctorFeature
import DrillsFeature
import FTPS
import FeatureKit
import Foundation
import GRPCGateway
import Gateway
import Glibc
import HTTPAPI
import IdentityFeature
import InboxFeature
import InstalledFeatures
import Node
import PluginsFeature
import ProcessesFeature
import Runner
import RunnersFeature
import SetupFeature
import StateMachine
import SubscriptionsFeature
import System
import TracingFeature

/// Starts the node and the servers in front of it, and stops them in order.
struct ServerRun {
    let options: ServeCommand
    let logger: Logger

    func startNode(_ configuration: NodeConfiguration) async throws -> ThalwegNode {
        let node: ThalwegNode
        do {
            node = try await ThalwegNode.start(configuration: configuration, logger: logger)
        } catch {
            throw ServeFailure("thalweg cannot start: \(error)")
        }
        if node.isSingle, !options.testMode { FirstStart.note(options.data, backups: configuration.backups) }
        // A full disk must not prevent the start.
        try? node.folder.record(serveArguments: options.recordedArguments, roles: ServeCommand.declared.roles)
        return node
    }

    /// Reads what `serve` would read from outside the data folder.
    func checkFiles() throws {
        _ = (try apiConfiguration(), try options.ldap.directory(hasLogin: options.login.auth))
        try options.alarms.check()
        try SetupFeature.checkKeys(data: options.data)
    }

    func serve(_ configuration: NodeConfiguration, until stop: StopRequest) async throws {
        let data = options.data
        let host = options.host
        // The unit of release 0.5.0 hides other users, so its runner would be refused after an upgrade in place.
        if options.access.localUsers(login: options.login)?.hidesRunner == true, RestartInPlace.hasOutdatedUnit {
            throw ServeFailure("thalweg exits, so that systemd starts it with its new unit")
        }
        try SetupFeature.renewCertificate(data: data)
        var api = try apiConfiguration()
        let ftps = try options.ftps.settings(beside: api)
        try options.grpc.checkPort(beside: api)
        let directory = try options.ldap.directory(hasLogin: options.login.auth)
        let node = try await startNode(configuration)
        guard try await options.awaitSettings(of: node, until: stop) else { return }
        let gate: Gatekeeper?
        do {
            let isLocal = options.access.isLocal(host: host)
            gate = try options.login.gate(of: node, isLocal: isLocal, directory: directory, logger)
        } catch {
            await node.stop()
            throw ServeFailure("thalweg cannot start: \(error)")
        }
        let ownRunner = startFeatures(of: node, configuration, in: &api, gate: gate) { stop.isRepeated }
        let restartMonitor = RestartMonitor(node: node, data: data, stop: stop, logger: logger)
        if options.drills.allowDrillFaults { api.services[FaultHost.self] = restartMonitor.faultHost }
        let server = HTTPAPI.makeServer(
            serving: installedFeatures.apiContent,
            configuration: api,
            commands: node.commands,
            queries: node.queries,
            status: node.status,
            administration: node.administration,
            gate: gate,
            logger: logger,
            onServerRunning: { [api] port in
                announce(port, to: node, of: api)
                printAddress(port, isSecure: api.tls != nil)
                DrillsFeature.allowRestarts(of: node) { await restartMonitor.restartInTurn(key: $0) }
                stop.serverListens()
            }
        )
        api.services[FigureRecorder.self]?.attach(to: server.backend)
        // Services stop in reverse order: leadership is transferred while clients are still served.
        var services: [(any Service)?] = [
            LastAuditEntries(gate: gate), server, options.grpc.service(beside: server, logger: logger),
            Reload(node: node, tls: api.tls, certificate: options.access.tlsCert, logger: logger),
            LeadershipHandover(node: node), DrillKeeper(node: node, logger: logger), GrowthService(node: node),
            LoginUpkeep(node: node, gate: gate, logger: logger),
            ftps.map { FTPSServer($0, backend: server.backend) },
            options.plugins.watcher(backend: server.backend, logger: logger),
        ]
        services += ownRunner.map { $0 as any Service }
        services.append(restartMonitor)
        let running = ServiceRunner(services.compactMap { $0 })
        Task {
            for await _ in stop.due {}
            running.stop()
        }
        do {
            try await running.run()
            await node.stop()
        } catch {
            await node.stop()
            throw listenFailure("\(error)")
        }
        try restartMonitor.restart?.perform()
    }

    /// What every node needs between its start and that of its API, also in test mode.
    ///
    /// - Parameter isUrgent: whether a stop interrupts the running jobs.
    /// - Returns: the services of the node's own runner.
    func startFeatures(
        of node: ThalwegNode,
        _ configuration: NodeConfiguration,
        in api: inout HTTPAPIConfiguration,
        gate: Gatekeeper?,
        isUrgent: @escaping @Sendable () -> Bool
    ) -> [any Service] {
        api.continuesTraces = configuration.options[TraceSeed.self] != nil
        api.services.add(node.services)
        TracingFeature.startExport(with: api.services)
        SubscriptionsFeature.startDeliveries(with: api.services, gate: gate)
        ProcessesFeature.superviseBatches(with: api.services, gate: gate)
        InboxFeature.startMail(with: api.services, gate: gate)
        return options.runner.runner(
            of: node,
            &api,
            hasTenants: options.login.multiTenancy,
            hiding: options.privatePaths,
            isUrgent: isUrgent,
            logger
        )
    }

    func printAddress(_ port: Int, isSecure: Bool) {
        let host = options.host.contains(":") ? "[\(options.host)]" : options.host
        let url = "\(isSecure ? "https" : "http")://\(host):\(port)"
        print("thalweg \(ThalwegVersion.current) is listening on \(url) (data in \(options.data))")
        fflush(nil)
    }

    func announce(_ port: Int, to node: ThalwegNode, of api: HTTPAPIConfiguration) {
        node.setPort(port)
        api.services[ClientDirectory.self]?
            .announce(isSecure: api.tls != nil, host: api.host, port: port, advertised: options.access.advertiseUrl)
    }

    func apiConfiguration() throws -> HTTPAPIConfiguration {
        let data = options.data
        var api = try options.access.configuration(host: options.host, port: options.port)
        api.localUsers = options.access.localUsers(login: options.login)
        api.spoolPath = "\(data)/spool"
        api.services = try options.runner.services(data: data, logRetention: options.retentionDuration())
        api.services[ConnectorModels.self] = ConnectorModels(
            servesWebhooks: options.runner.camundaConnectors,
            rules: options.webhooks.rules,
            logger: logger
        )
        api.services[(any WebhookDirectory).self] = api.services[ConnectorModels.self]
        api.services[PluginServices.self] = try options.plugins.services()
        api.services[CheckupSettings.self] = CheckupSettings(data: data, certificate: options.access.tlsCert)
        options.console.configure(&api)
        api.inheritedSocket = RestartInPlace.takeSocket()
        return api
    }

    func listenFailure(_ reason: String) -> ServeFailure {
        let taken = "another process is already listening there; stop it, or choose another port with --port"
        let isTaken = reason.contains("Address already in use")
        let address = "\(options.host) port \(options.port)"
        return ServeFailure("thalweg cannot listen on \(address): \(isTaken ? taken : reason)")
    }
}
