package import BPMNModel
import FEEL
import Foundation
import JSON

/// An event or receive task with Camunda's webhook connector.
package struct InboundWebhook: Sendable {
    package static let type = ConnectorNames.webhook
    package static let algorithms = ["sha_1": "sha1", "sha_256": "sha256", "sha_512": "sha512"]

    private static let tokenTexts = ["auth.jwt.jwkUrl", "auth.jwt.issuer", "auth.jwt.audience"]
    private static let tokenExpressions = ["auth.jwt.permissionsExpression", "auth.jwt.requiredPermissions"]
    private static let logins = [
        "BASIC": ["auth.username", "auth.password"], "APIKEY": ["auth.apiKey"], "JWT": ["auth.jwt.jwkUrl"],
    ]

    package let elementID: String
    /// The element's properties that are not empty, without the prefix `inbound.`.
    package let settings: [String: String]
    /// The message that it publishes; nil if it starts an instance directly.
    package let messageName: String?
    package let isProcessStart: Bool
    /// See `SettingTable`.
    private let isCurrent: Bool
    private let isPlainStart: Bool
    private let properties: [TaskHeader]

    /// Nil for an element without this connector.
    package init?(_ element: Element, properties: [TaskHeader], isCurrent: Bool = true) {
        guard properties.contains(TaskHeader(key: "inbound.type", value: Self.type)) else { return nil }
        // A name with a namespace belongs to a tool, such as the Modeler's `camundaModeler:exampleOutputJson`.
        self.properties = properties.filter { !$0.value.isEmpty && !$0.key.contains(":") }
        self.isCurrent = isCurrent
        let pairs = self.properties.map { (SettingTable.webhook.spelling($0.key), $0.value) }
        settings = Dictionary(pairs) { first, _ in first }
        elementID = element.id
        isProcessStart = element.kind == .startEvent && element.parent == 0
        isPlainStart = isProcessStart && element.event == nil
        messageName = element.eventParts.first.flatMap(Self.messageName)
    }

    /// The fixed names of the messages that an element waits for or sends.
    package static func messageNames(of element: Element) -> [String] { element.eventParts.compactMap(messageName) }

    private static func messageName(of event: EventDefinition) -> String? {
        guard case .message(let message) = event else { return nil }
        return switch message.name {
        case .literal(let text): text
        case .feel(let source): constant("=" + source)
        }
    }

    /// A setting that is text, or FEEL for a fixed string or boolean.
    package subscript(name: String) -> String? { settings[name].flatMap(Self.constant) }

    private static func constant(_ text: String) -> String? {
        guard text.hasPrefix("=") else { return text }
        let source = SecretReferences(in: String(text.dropFirst())).withPlaceholders ?? ""
        return switch (try? FEELExpression(source))?.constant {
        case .string(let value)?: value.isEmpty ? nil : value
        case .boolean(let value)?: String(value)
        default: nil
        }
    }

    /// A setting as it applies, with its default. An expression that has no fixed value stays as it is written.
    private func value(_ name: String) -> String? {
        let table = SettingTable.webhook
        return table[name].flatMap { table.value(of: $0, given: self[name] ?? settings[name], isCurrent: isCurrent) }
    }

    /// The last part of its path.
    package var context: String { self["context"] ?? "" }
    package var method: String { value("method") ?? "" }
    package var login: String { value("auth.type") ?? "" }
    package var checksSignature: Bool { value("shouldValidateHmac") != "disabled" }
    package var consumesUnmatched: Bool { value("consumeUnmatchedEvents") == "true" }
    package var isSynchronous: Bool { value("synchronousResponse") == "true" }
    package var timeToLive: Int64? { DurationText.milliseconds(value("messageTtl") ?? "PT0S") }
    /// Older versions get a multipart body as text, unless they ask for its files.
    package var storesUploads: Bool {
        isCurrent || ConnectorExpressions(settings).any(of: Array(ExpressionScopes.ofWebhook.keys), reads: "documents")
    }

    package var secretNames: [String] {
        let placeholders = ConnectorNames.webhookCredentials.flatMap { SecretPlaceholder.all(in: self[$0] ?? "") }
        return Set(placeholders.map(\.name)).sorted()
    }

    /// The settings that do not take effect. With an unsupported one, it cannot be served.
    package var findings: [ConnectorFinding] {
        var found = properties.compactMap {
            SettingTable.webhook.finding($0.key, Self.constant($0.value) ?? $0.value, isCurrent: isCurrent)
        }
        found += ConnectorExpressions(settings).findings(in: ExpressionScopes.ofWebhook, isCurrent: isCurrent)
        if let refusal, !found.contains(where: \.isUnsupported) { found.append(.init(isUnsupported: true, refusal)) }
        for name in ["messageIdExpression", "messageTtl"] where settings[name] != nil {
            guard isPlainStart || isSynchronous else { continue }
            let text =
                "The property '\(name)' has no effect on a plain start event or a synchronous response. Remove it"
            found.append(.init(isUnsupported: false, text))
        }
        return found
    }

    /// What is wrong with the combination of its settings. A check that cannot be made is never skipped.
    private var refusal: String? {
        guard !context.isEmpty, !context.contains(where: { "/{".contains($0) }) else {
            return "'inbound.context' must be one part of a path, without secrets"
        }
        guard isPlainStart || messageName != nil else {
            return "The webhook connector needs a plain start event, or a message with a fixed name"
        }
        var needed = Self.logins[login] ?? []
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
        do {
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

    /// Whether it would check only who signed a token. Many providers sign one for anybody who has an account.
    package var acceptsEveryToken: Bool {
        login == "JWT" && settings["auth.jwt.issuer"] == nil && settings["auth.jwt.audience"] == nil
            && (try? requiredRoles())?.isEmpty == true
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
        guard acceptsEveryToken else { return nil }
        return "Every token of the provider would be accepted, also one for another application. Set "
            + "'inbound.auth.jwt.audience' or 'inbound.auth.jwt.requiredPermissions'. To accept them all, set "
            + "'inbound.auth.jwt.issuer'"
    }
}
