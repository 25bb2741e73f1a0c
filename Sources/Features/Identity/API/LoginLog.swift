import Authentication
import HTTPAPI
import System

/// Tells administrators why a login has failed. The client is not told, so that it cannot learn which names exist.
struct LoginLog: Sendable {
    /// Anybody can cause a line, so a flood must not fill the disk.
    private static let linesPerSecond: Int64 = 20

    private let logger: Logger
    private let rate = RateLimiter()

    init(_ logger: Logger) { self.logger = logger }

    func noteFailure(of name: @autoclosure () -> String?, _ reason: String, _ call: Call) {
        guard self.rate.admits("", rate: Self.linesPerSecond) else { return }
        let user = Problem.shortened(name() ?? "unknown", to: 256)
        self.logger.warning(
            "a login failed",
            metadata: ["user": "\(user)", "reason": "\(reason)", "address": "\(call.peer.address)"]
        )
    }
}

extension Gatekeeper {
    /// Asks each directory server and the identity provider.
    ///
    /// - Returns: what cannot be used, with the name of the check.
    package func loginProblems() async -> [(check: String, problem: String, fix: String)] {
        async let provider = self.providerProblem()
        let (servers, isUsable, _) = await self.settings.directory?.problems() ?? ([], true, false)
        let effect = isUsable ? "Logins use another server." : "Until then its users cannot log in."
        var found: [(check: String, problem: String, fix: String)] = servers.map {
            ("directory", "A directory server cannot be used: \($0).", "Start it, or correct its options. \(effect)")
        }
        if let problem = await provider {
            let fix = "Check --oidc-issuer, --oidc-ca-file and the proxy. Until then its users cannot log in."
            found.append(("provider", "The identity provider cannot be used: \(problem).", fix))
        }
        return found
    }

    private func providerProblem() async -> String? {
        if let signOn = self.settings.signOn { return await signOn.provider.problem(needsDiscovery: true) }
        return await self.settings.provider?.problem(needsDiscovery: false)
    }
}
