package import Gateway
package import System

package protocol APIServer: Service {
    /// For servers of other protocols, which share the logins, quotas and audit log.
    var backend: Backend { get }

    /// A server for another protocol on the same host.
    ///
    /// - Parameter onListening: called with the port that it is bound to.
    func listener(for other: any StreamProtocol, port: Int, onListening: @escaping @Sendable (Int) async -> Void)
        -> any Service

    /// Serves all further requests from another backend with the same routes, also on the ports of other protocols.
    /// Long waits end as at a shutdown, but the ports and idle connections stay open.
    func switchTo(_ backend: Backend) async
}

/// Camunda 8's REST API, the operations API and the console, over HTTP/1.1 and HTTP/2.
package enum HTTPAPI {
    /// Creates the server, a `Service`. When it is stopped it accepts no more connections, ends long polls and
    /// completes the requests in progress.
    ///
    /// - Parameters:
    ///   - gate: nil lets everybody do everything.
    ///   - onServerRunning: called once the server listens, with the port it is bound to.
    package static func makeServer(
        serving content: APIContent,
        configuration: HTTPAPIConfiguration,
        commands: any CommandGateway,
        queries: any QueryGateway,
        status: any StatusGateway,
        administration: any ClusterAdministration,
        gate: (any Gate)? = nil,
        logger: Logger,
        onServerRunning: @escaping @Sendable (Int) async -> Void = { _ in }
    ) -> any APIServer {
        let backend = Backend(
            content: content,
            commands: commands,
            queries: queries,
            status: status,
            administration: administration,
            gate: gate,
            configuration: configuration
        )
        let limits = configuration.limits
        let connections = HTTPConnections(
            responder: APIResponder(table: RouteTable(content.routes), backend: backend, logger: logger),
            limits: limits
        )
        return HTTPListener(configuration: configuration, connections: connections, onListening: onServerRunning)
    }

}
