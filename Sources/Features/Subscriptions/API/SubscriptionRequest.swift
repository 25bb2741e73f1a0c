import Authentication
import BPMNModel
import Basics
import EventStream
import FEELChecking
import Gateway
import HTTPAPI
import Identity
import IdentityFeature
import JSON
import Node
import OutboundHTTP
import StateMachine
import Subscriptions

/// The request that creates a subscription or replaces its settings.
enum SubscriptionRequest {
    private static let secretPrefix = "whsec_"

    @Sendable
    static func save(_ call: Call) async throws -> Response { try await handle(call, saves: true) }

    @Sendable
    static func checkOnly(_ call: Call) async throws -> Response {
        let tenantID = try call.queriedTenantID()
        try call.authorize { try $0.require(tenant: tenantID) }
        return try await handle(call, saves: false)
    }

    private static func handle(_ call: Call, saves: Bool) async throws -> Response {
        let address = try call.subscriptionAddress()
        let body = try call.message(SubscriptionDefinition.self, isRequired: false)
        let settings = try settings(body)
        let (from, owner, given) = (body.from ?? "latest", body.owner, body.webhook?.secret)
        if let owner, !(1...256).contains(owner.utf8.count) {
            throw Problem.invalid("'owner' must have 1 to 256 bytes")
        }
        if let url = settings.webhookURL { try await check(url, settings, address, call) }

        var command = SaveSubscription(address, settings, cursor: try await call.position(from, field: "from").text)
        if let owner { (command.owner, command.ownerAccountKey) = (owner, try await accountKey(of: owner, call)) }
        let key = try given.map(key) ?? SecretHash.randomBytes(32)
        if settings.webhookURL != nil {
            command.secret = try call.secretBox().seal(key, context: address.secretContext, isRepeatable: true)
            command.keepsSecret = given == nil
        }
        guard saves else { return .done() }
        let answer = try await call.subscriptions(command)
        let result = answer.isNew ? "CREATED" : answer.changed > 0 ? "CHANGED" : "UNCHANGED"
        var saved = SavedSubscription(name: address.name, result: result)
        if given == nil, command.secret != nil, answer.rows.first?.secret == command.secret {
            saved.secret = secretPrefix + Base64.encode(key)
        }
        let findings = settings.filter.map(FEELChecker.findings(inEventFilter:)) ?? []
        if !findings.isEmpty { saved.warnings = findings.map { PlacedFinding($0, elementID: nil).text } }
        return .message(saved)
    }

    /// Nil for a client, and for a person who is known only by their name.
    private static func accountKey(of owner: String, _ call: Call) async throws -> Key? {
        // The group refuses another name from them, so they do not learn which users exist.
        if let access = call.access, !access.isAdministrator { return access.accountKey }
        if owner.hasPrefix("client:") { return nil }
        if EventSubscriptions.isOutsideUser(owner) { return try await call.personKey(of: owner) }
        guard let user = try await call.identityRegistry()[EntityID(.user, owner)] else {
            throw Problem.invalid("There is no user \(Problem.quoted(owner)). Create the owner first")
        }
        return user.accountKey
    }

    private static func settings(_ body: SubscriptionDefinition) throws -> SubscriptionSettings {
        var settings = SubscriptionSettings()
        settings.types = body.types ?? []
        (settings.source, settings.subject, settings.filter) = (body.source, body.subject, body.filter)
        settings.lagAlarm = try duration("lagAlarm", body.lagAlarm, from: "1s", to: "365d") ?? settings.lagAlarm
        do { _ = try EventFilter(settings) } catch { throw Problem.invalid(error.reason) }
        guard let webhook = body.webhook else { return settings }
        settings.webhookURL = webhook.url
        settings.concurrency = webhook.concurrency ?? settings.concurrency
        settings.maxAttempts = webhook.maxAttempts ?? settings.maxAttempts
        settings.retryDelay =
            try duration("retryDelay", webhook.retryDelay, from: "10ms", to: "1h") ?? settings.retryDelay
        settings.timeout = try duration("timeout", webhook.timeout, from: "100ms", to: "5m") ?? settings.timeout
        if webhook.onClientError == "DEAD_LETTER" { settings.givesUpOnClientErrors = true }
        settings.headers = webhook.headers.map { String(decoding: $0.serialized(), as: UTF8.self) }
        return settings
    }

    private static func duration(_ name: String, _ text: String?, from: String, to: String) throws -> Int64? {
        guard let text else { return nil }
        guard let value = DurationText.milliseconds(text), let least = DurationText.milliseconds(from),
            let most = DurationText.milliseconds(to), (least...most).contains(value)
        else {
            throw Problem.invalid("'\(name)' must be a duration from \(from) to \(to), not \(Problem.quoted(text))")
        }
        return value
    }

    private static func key(_ secret: String) throws -> [UInt8] {
        guard secret.hasPrefix(secretPrefix), let key = Base64.decode(String(secret.dropFirst(secretPrefix.count))),
            (24...64).contains(key.count)
        else { throw Problem.invalid("A webhook's secret is '\(secretPrefix)' followed by 24 to 64 bytes in Base64") }
        return key
    }

    /// Rejects now what every delivery would fail on. The address is checked again for each connection.
    private static func check(
        _ url: String,
        _ settings: SubscriptionSettings,
        _ address: SubscriptionAddress,
        _ call: Call
    ) async throws {
        // First, so that nobody else can have names resolved.
        try call.authorize { try SaveSubscription.authorizeWebhook($0, tenantID: address.tenantID) }
        let byteLimit = 2_048
        guard url.utf8.count <= byteLimit, url.utf8.allSatisfy({ (33...126).contains($0) }),
            let target = WebTarget(url), target.login == nil
        else {
            throw Problem.invalid(
                "A webhook's URL begins with https:// or http://, has at most \(byteLimit) ASCII "
                    + "characters, and has no user name or password"
            )
        }
        guard let dispatcher = call.services[Dispatcher.self] else { return }
        do { _ = try await dispatcher.rules.addresses(of: target.host) } catch { throw Problem.invalid(error.reason) }
        let headers = WebhookHeaders(
            settings,
            tenantID: address.tenantID,
            target: target,
            queries: dispatcher.node.queries,
            box: try call.secretBox()
        )
        do { _ = try await headers.current() } catch {
            throw Problem.invalid("The headers cannot be sent: \(error.reason)")
        }
    }
}
