import Authentication
package import Gateway
package import StateMachine
import Synchronization

/// What every route needs besides the request. The services of features are in `configuration.services`.
package final class Backend: Sendable {
    package let commands: any CommandGateway
    package let queries: any QueryGateway
    package let status: any StatusGateway
    package let administration: any ClusterAdministration
    /// Nil for a server without login.
    package let gate: (any Gate)?
    package let configuration: HTTPAPIConfiguration
    package let streams = StreamLimiter()
    let content: APIContent
    let viewRules: [View: ViewRule]
    let metrics: HTTPMetrics
    let budgets: BodyBudgets
    let spool: Spool?
    let renewals = TokenRenewals()
    private let addressRates = RateLimiter()
    private let sharedState = Mutex(Services())

    /// All that can be searched.
    package var views: [View] { self.content.viewRules.map(\.view) }

    init(
        content: APIContent,
        commands: any CommandGateway,
        queries: any QueryGateway,
        status: any StatusGateway,
        administration: any ClusterAdministration,
        gate: (any Gate)?,
        configuration: HTTPAPIConfiguration
    ) {
        self.commands = commands
        self.queries = queries
        self.status = status
        self.administration = administration
        self.gate = gate
        self.configuration = configuration
        self.content = content
        self.viewRules = Dictionary(uniqueKeysWithValues: content.viewRules.map { ($0.view, $0) })
        self.metrics = HTTPMetrics(routes: content.routes)
        self.budgets = BodyBudgets(configuration.limits, hasLogin: gate != nil)
        let limits = configuration.limits
        self.spool = configuration.spoolPath.map {
            Spool(path: $0, byteLimit: limits.spoolBytes, timeLimit: limits.commandTimeout)
        }
    }

    /// The server's one value of a type, which is made on first use. For state that routes share, such as a cache.
    package func shared<Value: Sendable>(_ make: () -> Value) -> Value {
        if let known = self.sharedState.withLock({ $0[Value.self] }) { return known }
        let made = make()
        return self.sharedState.withLock { state in
            if let known = state[Value.self] { return known }
            state[Value.self] = made
            return made
        }
    }

    /// Counts a request against the rate of its address, which all protocols share.
    func checkRate(of peer: Peer) throws(Problem) {
        guard let rate = self.configuration.limits.addressRate, !self.addressRates.admits(peer.network, rate: rate)
        else { return }
        throw .tooMany(
            "The address \(peer.address) has exceeded its limit of \(rate) requests per second. Retry in a second"
        )
    }
}
