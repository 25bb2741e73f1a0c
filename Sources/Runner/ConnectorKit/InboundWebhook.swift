package import BPMNModel
import FEEL
import Foundation
import JSON

/// An event or receive task with Camunda's webhook connector.
package struct InboundWebhook: Sendable {
    package static let type = "io.camunda:webhook:1"
    /// The settings in which secrets are replaced.
    package static let credentials = ["hmacSecret", "auth.username", "auth.password", "auth.apiKey"] + tokenTexts
    package static let algorithms = ["sha_1": "sha1", "sha_256": "sha256", "sha_512": "sha512"]

    private static let tokenTexts = ["auth.jwt.jwkUrl", "auth.jwt.issuer", "auth.jwt.audience"]
    private static let tokenExpressions = ["auth.jwt.permissionsExpression", "auth.jwt.requiredPermissions"]
    private static let logins = [
        "NONE": [], "BASIC": ["auth.username", "auth.password"], "APIKEY": ["auth.apiKey"], "JWT": ["auth.jwt.jwkUrl"],
    ]
    private static let expressions = [
        "activationCondition", "auth.apiKeyLocator", "correlationKeyExpression", "messageIdExpression",
        "resultExpression", "responseExpression", "responseBodyExpression", "verificationExpression",
    ]

    package let elementID: String
    /// The element's properties that are not empty, without the prefix `inbound.`.
    package let settings: [String: String]
    /// The message that it publishes; nil if it starts an instance directly.
    package let messageName: String?
    private let isPlainStart: Bool
    private let isProcessStart: Bool

    /// Nil for an element without this connector.
    package init?(_ element: Element, properties: [TaskHeader]) {
        guard properties.contains(TaskHeader(key: "inbound.type", value: Self.type)) else { return nil }
        let pairs = properties.filter { !$0.value.isEmpty }.map {
            (String($0.key.trimmingPrefix("inbound.")), $0.value)
        }
        settings = Dictionary(pairs) { first, _ in first }
        elementID = element.id
        isProcessStart = element.kind == .startEvent && element.parent == 0
        isPlainStart = isProcessStart && element.event == nil
        switch element.eventParts.first {
        case .message(let message)?:
            messageName =
                switch message.name {
                case .literal(let text): text
                case .feel(let source): Self.constant("=" + source)
                }
        default: messageName = nil
        }
    }

    /// A setting that is text, or FEEL for a fixed string or boolean.
    package subscript(name: String) -> String? { settings[name].flatMap(Self.constant) }

    private static func constant(_ text: String) -> String? {
        guard text.hasPrefix("=") else { return text }
        return switch (try? FEELExpression(String(text.dropFirst())))?.constant {
        case .string(let value)?: value.isEmpty ? nil : value
        case .boolean(let value)?: String(value)
        default: nil
        }
    }

    /// The last part of its path.
    package var context: String { self["context"] ?? "" }
    package var method: String { self["method"]?.uppercased() ?? "ANY" }
    package var login: String { (self["auth.type"] ?? settings["auth.type"] ?? "NONE").uppercased() }
    package var checksSignature: Bool {
        settings["shouldValidateHmac"] != nil && self["shouldValidateHmac"] != "disabled"
    }
    package var timeToLive: Int64? {
        settings["messageTtl"] == nil ? 0 : self["messageTtl"].flatMap(DurationText.milliseconds)
    }

    package var secretNames: [String] {
        Set(Self.credentials.flatMap { SecretPlaceholder.all(in: self[$0] ?? "") }.map(\.name)).sorted()
    }

    /// Why it cannot be served; nil if it can. A check that cannot be made is never skipped.
    package var refusal: String? {
        guard !context.isEmpty, !context.contains(where: { "/{".contains($0) }) else {
            return "'inbound.context' must be one part of a path, without secrets"
        }
        guard isPlainStart || messageName != nil else {
            return "The webhook connector needs a plain start event, or a message with a fixed name"
        }
        guard ["ANY", "GET", "POST", "PUT", "PATCH", "DELETE"].contains(method) else {
            return "'inbound.method' must be any, get, post, put, patch or delete"
        }
        guard var needed = Self.logins[login] else {
            return "The webhook connector supports only NONE, BASIC, APIKEY and JWT for 'inbound.auth.type'"
        }
        if checksSignature {
            needed += ["hmacSecret", "hmacHeader"]
            guard Self.algorithms[self["hmacAlgorithm"] ?? ""] != nil else {
                return "'inbound.hmacAlgorithm' must be sha_1, sha_256 or sha_512"
            }
            guard ["", "BODY"].contains((settings["hmacScopes"] ?? "").filter(\.isLetter)) else {
                return "The webhook connector supports only BODY for 'inbound.hmacScopes'"
            }
        }
        if let missing = needed.first(where: { self[$0] == nil }) { return "'inbound.\(missing)' needs a fixed text" }
        let given = ConnectorExpressions(settings)
        if login == "APIKEY", given["auth.apiKeyLocator"] == nil { return "'inbound.auth.apiKeyLocator' is missing" }
        if !isProcessStart, given["correlationKeyExpression"] == nil { return "'correlationKeyExpression' is missing" }
        guard timeToLive != nil else { return "'messageTtl' must be a duration like PT1H" }
        guard !given.any(of: Self.expressions, reads: "documents") else {
            return "The webhook connector stores no 'documents'. Upload them to /v2/documents, and send the references"
        }
        do {
            try given.check(Self.expressions)
            return login == "JWT" ? try tokenRefusal(given) : nil
        } catch {
            return error.text
        }
    }

    // MARK: Tokens

    /// Whether keys that come from this address can be trusted: over TLS, or from this machine.
    package static func isKeyAddress(_ text: String) -> Bool {
        guard let url = URLComponents(string: text), let host = url.host, !host.isEmpty else { return false }
        return url.scheme == "https" || url.scheme == "http" && ["127.0.0.1", "localhost"].contains(host)
    }

    /// The roles that a token must have.
    package func requiredRoles() throws(ConnectorExpressions.Fault) -> [String] {
        let name = "auth.jwt.requiredPermissions"
        guard let value = try ConnectorExpressions(settings).value(of: name, in: JSONObject()) else { return [] }
        let items = value.arrayValue ?? [value]
        guard case let roles = items.compactMap(\.stringValue), roles.count == items.count else {
            throw ConnectorExpressions.Fault(text: "'inbound.\(name)' must be a fixed list, like =[\"admin\"]")
        }
        return roles
    }

    private func tokenRefusal(_ given: ConnectorExpressions) throws(ConnectorExpressions.Fault) -> String? {
        for name in settings.keys.sorted() where name.hasPrefix("auth.jwt.") && !Self.tokenExpressions.contains(name) {
            guard Self.tokenTexts.contains(name) else { return "'inbound.\(name)' is not supported. Remove it" }
            guard self[name] != nil else { return "'inbound.\(name)' needs a fixed text" }
        }
        let address = self["auth.jwt.jwkUrl"] ?? ""
        guard Self.isKeyAddress(address) || !SecretPlaceholder.all(in: address).isEmpty else {
            return "'inbound.auth.jwt.jwkUrl' must be an https address"
        }
        try given.check(Self.tokenExpressions)
        guard try requiredRoles().isEmpty || given["auth.jwt.permissionsExpression"] != nil else {
            return "'inbound.auth.jwt.permissionsExpression' is missing, so no token can have the required roles"
        }
        return nil
    }
}
