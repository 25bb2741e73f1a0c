/// The connections of one client, and the requests that wait for one. libcurl's own pool would hand a connection to a
/// request with another key, and would not notice when a server closes an idle one.
///
/// `@unchecked Sendable`: it is used only on the driver's loop, apart from `submit` and `close`.
final class ConnectionPool: @unchecked Sendable {
    private final class Server {
        /// The one that was used last comes last.
        var idle: [OutboundConnection] = []
        var busy: [ObjectIdentifier: OutboundConnection] = [:]
        var waiting: [Transfer] = []
    }

    let settings: OutboundClient.Settings
    let driver: CurlDriver
    private var servers: [Destination: Server] = [:]
    private var isClosed = false

    init(_ settings: OutboundClient.Settings, driver: CurlDriver) {
        self.settings = settings
        self.driver = driver
    }

    /// - Returns: what cancels the request.
    func submit(_ plan: Transfer.Plan, _ inbox: ResponseInbox) -> @Sendable () -> Void {
        let transfer = Transfer(plan, inbox, pool: self)
        driver.execute { self.admit(transfer) }
        return { self.driver.execute { transfer.fail(CancellationError()) } }
    }

    func close() async {
        await withCheckedContinuation { closed in
            driver.execute {
                self.isClosed = true
                for server in self.servers.values {
                    for connection in exchange(&server.idle, with: []) { connection.close() }
                    let transfers = exchange(&server.waiting, with: []) + server.busy.values.compactMap(\.transfer)
                    for transfer in transfers { transfer.fail(CancellationError()) }
                }
                self.servers = [:]
                closed.resume()
            }
        }
    }

    private func admit(_ transfer: Transfer) {
        guard !isClosed else { return transfer.fail(CancellationError()) }
        let destination = transfer.plan.destination
        let server = servers[destination] ?? Server()
        servers[destination] = server
        transfer.startClock(mustWait: server.busy.count >= settings.connections)
        server.waiting.append(transfer)
        serve(server, at: destination)
    }

    /// Takes back what a request has held.
    func release(_ transfer: Transfer, _ connection: OutboundConnection?, isSound: Bool) {
        let destination = transfer.plan.destination
        guard let server = servers[destination] else { return }
        guard let connection else { return server.waiting.removeAll { $0 === transfer } }
        server.busy[ObjectIdentifier(connection)] = nil
        let expire = {
            server.idle.removeAll { $0 === connection }
            connection.close()
            self.serve(server, at: destination)
        }
        if isSound, connection.rest(for: settings.idleTimeout, expire: expire) {
            server.idle.append(connection)
        } else {
            connection.close()
        }
        serve(server, at: destination)
    }

    private func serve(_ server: Server, at destination: Destination) {
        while server.busy.count < settings.connections, !server.waiting.isEmpty {
            let transfer = server.waiting.removeFirst()
            var connection = takeIdle(of: server)
            do {
                let chosen = try connection ?? OutboundConnection(to: destination, driver: driver)
                connection = chosen
                try chosen.start(transfer, settings)
                server.busy[ObjectIdentifier(chosen)] = chosen
            } catch {
                connection?.close()
                transfer.fail(error)
            }
        }
        if server.idle.isEmpty, server.busy.isEmpty, server.waiting.isEmpty { servers[destination] = nil }
    }

    private func takeIdle(of server: Server) -> OutboundConnection? {
        while let connection = server.idle.popLast() {
            if connection.isReusable { return connection }
            connection.close()
        }
        return nil
    }
}
