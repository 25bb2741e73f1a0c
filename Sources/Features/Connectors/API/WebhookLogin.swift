import Authentication
import Basics
import ConnectorKit
import Gateway
import HTTPAPI
import JSON
import JobKit
import OutboundHTTP

/// Checks the caller of a webhook, and keeps the credentials out of what is stored.
struct WebhookLogin {
    private typealias Declined = WebhookDelivery.Declined

    /// By how many seconds the clock of a token's issuer may differ from this node's.
    private static let skew = 60.0

    let endpoint: WebhookIndex.Endpoint
    let tenantID: String
    let call: Call
    let expressions: ConnectorExpressions
    /// Collects the credentials that come from secrets.
    let attempt = Attempt(jobKey: "0", number: 1, idempotencyKey: "", leaseEnd: .max)

    private var webhook: InboundWebhook { endpoint.webhook }

    /// - Parameter whole: gives the scope with the header `authorization`.
    /// - Returns: the scope without credentials.
    /// - Throws: `Declined` for a caller who may not.
    func admit(_ scope: JSONObject, whole: () async throws -> JSONObject) async throws -> JSONObject {
        if webhook.checksSignature, try await !isSigned() { throw Declined.caller }
        switch webhook.login {
        case "BASIC":
            let (user, password) = (try await text("auth.username"), try await credential("auth.password"))
            guard let encoded = authorization("basic"), let given = Base64.decode(encoded),
                SecretHash.areEqual(String(decoding: given, as: UTF8.self), "\(user):\(password)")
            else { throw Declined.caller }
            attempt.hide(encoded)
        case "APIKEY":
            let key = try await credential("auth.apiKey")
            let given = try expressions.value(of: "auth.apiKeyLocator", in: await whole())?.scalarText
            guard let given, SecretHash.areEqual(given, key) else { throw Declined.caller }
        case "JWT": try await checkToken()
        default: break
        }
        return withoutCredentials(scope)
    }

    /// A short credential is hidden only where callers send it. Anywhere else, the same text is data.
    private func withoutCredentials(_ scope: JSONObject) -> JSONObject {
        var scope = attempt.secrets.forEvents.masked(.object(scope)).objectValue ?? JSONObject()
        var request = scope["request"]?.objectValue ?? JSONObject()
        let locator = webhook.login == "APIKEY" ? webhook.settings["auth.apiKeyLocator"] ?? "" : ""
        for part in request.members where part.key == "headers" || locator.firstRange(of: part.key) != nil {
            request.set(part.key, attempt.secrets.masked(part.value))
        }
        scope.set("request", .object(request))
        return scope
    }

    private func credential(_ name: String) async throws -> String {
        try await text(name) { attempt.hide($0.value) }
    }

    /// A setting with the values of its secrets.
    private func text(_ name: String, seeing: ((value: String, hosts: [String])) -> Void = { _ in }) async throws
        -> String
    {
        let text = webhook[name] ?? ""
        var values: [String: String] = [:]
        for secret in SecretPlaceholder.all(in: text).map(\.name) {
            guard let found = try await call.secret(secret, tenantID: tenantID, processID: endpoint.processID) else {
                throw Self.unavailable(
                    "A secret in 'inbound.\(name)' is not set for this process. Use 'thalweg secrets set'"
                )
            }
            values[secret] = found.value
            seeing(found)
        }
        return SecretPlaceholder.replacing(in: text) { values[$0.name] ?? "" }
    }

    private func authorization(_ scheme: String) -> String? {
        let words = (call.request.header("Authorization") ?? "").split(separator: " ")
        return words.count == 2 && words[0].lowercased() == scheme ? String(words[1]) : nil
    }

    private static func unavailable(_ text: String) -> Problem {
        Problem(status: 503, title: "UNAVAILABLE", detail: text)
    }

    // MARK: Tokens

    /// A secret in the address of the key set goes only to its hosts.
    private func keys() async throws -> IdentityProvider {
        var hostLists: [[String]] = []
        let address = try await text("auth.jwt.jwkUrl") { if !$0.hosts.isEmpty { hostLists.append($0.hosts) } }
        guard InboundWebhook.isKeyAddress(address), let target = WebTarget(address),
            let keySets = call.services[ConnectorModels.self]?.keySets
        else { throw Self.unavailable("'inbound.auth.jwt.jwkUrl' gives no https address. Correct it or its secret") }
        func allow(_ hosts: [String]) -> Bool { AllowedHosts(hosts).contains(host: target.host, port: target.port) }
        guard hostLists.allSatisfy(allow) else {
            throw Self.unavailable(
                "A secret in 'inbound.auth.jwt.jwkUrl' may not be sent to that server. If it should, set it again with "
                    + "that --host"
            )
        }
        if allow(hostLists.joined().filter { !$0.hasPrefix("*") }) { return keySets.keys(at: target, .waived) }
        return keySets.keys(at: target, try await keySets.check(forDefinition: endpoint.definitionKey, call))
    }

    private func checkToken() async throws {
        guard let token = authorization("bearer") else { throw Declined.caller }
        let keys = try await keys()
        let claims: JSONObject
        do {
            claims = try await keys.signedClaims(of: token).objectValue ?? JSONObject()
        } catch {
            guard error == .unavailable else { throw Declined.caller }
            throw Self.unavailable("The keys at 'inbound.auth.jwt.jwkUrl' cannot be loaded. See the node's log")
        }
        func time(_ name: String) -> Double? { claims[name].map { $0.numberValue.flatMap { Double($0.text) } ?? .nan } }
        func texts(_ value: JSONValue?) -> [String] {
            value.map { ($0.arrayValue ?? [$0]).compactMap(\.stringValue) } ?? []
        }
        let now = Double(SystemClock.now.rawValue) / 1_000
        guard (time("nbf") ?? 0) <= now + Self.skew, now - Self.skew < (time("exp") ?? .infinity) else {
            throw Declined.caller
        }
        for (name, claim) in [("auth.jwt.issuer", "iss"), ("auth.jwt.audience", "aud")] where webhook[name] != nil {
            guard texts(claims[claim]).contains(try await text(name)) else { throw Declined.caller }
        }
        let required = try webhook.requiredRoles()
        if !required.isEmpty {
            let roles = texts(try expressions.value(of: "auth.jwt.permissionsExpression", in: claims))
            guard required.allSatisfy({ roles.contains($0) }) else { throw Declined.roles }
        }
        // Proxies repeat it in other headers.
        attempt.hide(token)
    }

    // MARK: Signatures

    private func isSigned() async throws -> Bool {
        let algorithm = InboundWebhook.algorithms[webhook["hmacAlgorithm"] ?? ""] ?? ""
        let key = Array(try await credential("hmacSecret").utf8)
        guard let header = call.request.header(webhook["hmacHeader"] ?? ""),
            let signature = Digest.signature(of: call.request.body, key: key, by: algorithm)
        else { return false }
        let given = String(header.trimmingPrefix(algorithm + "="))
        return SecretHash.areEqual(given.lowercased(), Digest.hexadecimal(signature))
            || Digest.areEqual(Base64.decode(given) ?? [], signature)
    }
}
