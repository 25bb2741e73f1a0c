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
    private static let concurrency: ClosedRange<Int64> = 1...64
    private static let attempts: ClosedRange<Int64> = 1...10_000

    static let clientErrorActions = ["RETRY", "DEAD_LETTER"]

    static let shape: Shape = [
        "types?": [.name], "source? subject? filter? from? lagAlarm? owner?": .name,
        "webhook?": [
            "url": .name, "secret? retryDelay? timeout?": .name, "concurrency?": .integer(in: concurrency),
            "maxAttempts?": .integer(in: attempts), "headers?": .variables,
            "onClientError?": .words(clientErrorActions),
        ],
    ]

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
        let body = try call.object(isRequired: false)
        let webhook = try body.object("webhook")
        let settings = try settings(body, webhook)
        let (from, owner) = (try body.string("from") ?? "latest", try body.string("owner"))
        let given = try webhook?.string("secret")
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
        var result = JSONObject()
        result.set("name", .string(address.name))
        result.set("result", .string(answer.isNew ? "CREATED" : answer.changed > 0 ? "CHANGED" : "UNCHANGED"))
        if given == nil, command.secret != nil, answer.rows.first?.secret == command.secret {
            result.set("secret", .string(secretPrefix + Base64.encode(key)))
        }
        let findings = settings.filter.map(FEELChecker.findings(inEventFilter:)) ?? []
        if !findings.isEmpty {
            result.set("warnings", .array(findings.map { .string(PlacedFinding($0, elementID: nil).text) }))
        }
        return .json(JSONValue.object(result))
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

    private static func settings(_ body: RequestObject, _ webhook: RequestObject?) throws -> SubscriptionSettings {
        var settings = SubscriptionSettings()
        settings.types = try body.strings("types", limit: EventFilter.typeLimit) ?? []
        (settings.source, settings.subject) = (try body.string("source"), try body.string("subject"))
        settings.filter = try body.string("filter")
        settings.lagAlarm = try duration("lagAlarm", in: body, from: "1s", to: "365d") ?? settings.lagAlarm
        do { _ = try EventFilter(settings) } catch { throw Problem.invalid(error.reason) }
        guard let webhook else { return settings }
        settings.webhookURL = try webhook.requiredString("url")
        settings.concurrency = try webhook.integer("concurrency", in: concurrency) ?? settings.concurrency
        settings.maxAttempts = try webhook.integer("maxAttempts", in: attempts) ?? settings.maxAttempts
        settings.retryDelay = try duration("retryDelay", in: webhook, from: "10ms", to: "1h") ?? settings.retryDelay
        settings.timeout = try duration("timeout", in: webhook, from: "100ms", to: "5m") ?? settings.timeout
        if try webhook.word("onClientError", of: clientErrorActions) == "DEAD_LETTER" {
            settings.givesUpOnClientErrors = true
        }
        settings.headers = try headers(of: webhook)
        return settings
    }

    private static func headers(of webhook: RequestObject) throws -> String? {
        let given = try webhook.namedValues("headers", isRequired: false).sorted { $0.name < $1.name }
        guard given.count <= WebhookHeaders.limit else {
            throw Problem.invalid("A webhook can have \(WebhookHeaders.limit) headers of its own")
        }
        var object = JSONObject()
        for (name, json) in given {
            guard let value = (try? JSONParser.parse(json))?.stringValue else {
                throw Problem.invalid("The value of the header \(Problem.quoted(name)) must be a text")
            }
            do { try WebhookHeaders.check(name, value) } catch { throw Problem.invalid(error.reason) }
            object.set(name, .string(value))
        }
        return given.isEmpty ? nil : String(decoding: JSONValue.object(object).serialized(), as: UTF8.self)
    }

    private static func duration(_ name: String, in object: RequestObject, from: String, to: String) throws -> Int64? {
        guard let text = try object.string(name) else { return nil }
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
