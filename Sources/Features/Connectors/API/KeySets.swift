import Authentication
import Basics
import Connectors
import Gateway
import HTTPAPI
import OutboundHTTP
import StateMachine
import Synchronization
import System

/// The key sets that a node fetches for the `jwkUrl` of webhook connectors.
final class KeySets: Sendable {
    /// How the address of a key set is treated if it is private and not allowed.
    enum Check: Hashable {
        case enforced
        /// The model is older than the check.
        case warning
        /// An administrator has named the server as the host of a secret.
        case waived
    }

    private struct Source: Hashable {
        let url: String
        let check: Check
    }

    private static let countLimit = 256
    private static let byteLimit = 1 << 20

    private let rules: AddressRules
    private let logger: Logger
    private let providers = Mutex<[Source: IdentityProvider]>([:])
    /// It never changes once the cluster has it.
    private let lastExemptDefinition = Mutex<Key?>(nil)

    init(rules: AddressRules, logger: Logger) { (self.rules, self.logger) = (rules, logger) }

    func check(forDefinition key: Key, _ call: Call) async throws -> Check {
        if let last = lastExemptDefinition.withLock({ $0 }) { return key <= last ? .warning : .enforced }
        let answer = try await call.submitAsNode(ShowAddressCheckStart())
        guard let start = answer.as(AddressCheckStart.self) else {
            throw Call.unexpectedAnswer(ShowAddressCheckStart.name)
        }
        lastExemptDefinition.withLock { $0 = start.id }
        return key <= start.id ? .warning : .enforced
    }

    /// What checks signatures with the key set at an address.
    func keys(at target: WebTarget, _ check: Check) -> IdentityProvider {
        providers.withLock { providers in
            let source = Source(url: target.url, check: check)
            if let known = providers[source] { return known }
            if providers.count >= Self.countLimit { providers.removeAll() }
            var settings = IdentityProvider.Settings(issuer: "", audience: "")
            settings.fetchKeys = { [rules, logger] in try await Self.fetch(target, check, rules, logger) }
            let provider = IdentityProvider(settings, logger: logger)
            providers[source] = provider
            return provider
        }
    }

    private static func fetch(_ target: WebTarget, _ check: Check, _ rules: AddressRules, _ logger: Logger) async throws
        -> [UInt8]
    {
        if check == .warning {
            do {
                _ = try await rules.addresses(of: target.host)
            } catch {
                logger.warning(
                    "the 'jwkUrl' of an older model has an address that its next version may not use",
                    metadata: ["reason": "\(error)"]
                )
            }
        }
        var rules = rules
        if check != .enforced { rules.networks = nil }
        return try await CheckedClient.with(target, rules: rules, timeout: .seconds(5)) {
            try await $0.download(limit: byteLimit)
        }
    }
}
