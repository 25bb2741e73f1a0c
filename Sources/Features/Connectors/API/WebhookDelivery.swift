import ConnectorKit
import FEEL
import HTTPAPI
import Identifiers
import JSON
import JobKit
import NIOHTTP1
import ProcessEngine

/// One request to one event with the webhook connector.
struct WebhookDelivery {
    /// Why the event does not take the request, in the order of the checks.
    enum Declined: Error, Comparable {
        case method, caller, roles, condition
        /// The condition does not hold, and the sender need not know.
        case consumed

        /// - Parameter methods: those that the events with this path take.
        func response(methods: [String]) throws -> Response {
            switch self {
            case .method:
                let detail = "The webhook takes only \(methods.joined(separator: ", "))"
                throw Problem(status: 405, title: "METHOD_NOT_ALLOWED", detail: detail, allowedMethods: methods)
            case .caller:
                throw Problem(status: 401, title: "UNAUTHORIZED", detail: "The credentials or signature are wrong")
            case .roles: throw Problem(status: 403, title: "FORBIDDEN", detail: "The token lacks a required role")
            case .condition: throw WebhookDelivery.unprocessable("The request does not meet 'activationCondition'")
            case .consumed: return .json(.object(JSONObject()))
            }
        }
    }

    /// Unauthenticated callers can trigger expressions, so they get a tenth of the usual budget.
    private static let stepLimit = 100_000

    private let endpoint: ConnectorModels.Endpoint
    private let tenantID: String
    private let call: Call
    private let expressions: ConnectorExpressions

    private var webhook: InboundWebhook { endpoint.webhook }

    init(_ endpoint: ConnectorModels.Endpoint, tenantID: String, _ call: Call) {
        (self.endpoint, self.tenantID, self.call) = (endpoint, tenantID, call)
        let environment = FEELEnvironment(
            nowEpochMilliseconds: SystemClock.now.rawValue,
            stepLimit: Self.stepLimit,
            memoryLimitBytes: 4 << 20,
            randomSeed: .random(in: 0...UInt64.max)
        )
        expressions = ConnectorExpressions(endpoint.webhook.settings, environment: environment)
    }

    static func unprocessable(_ text: String) -> Problem {
        Problem(status: 422, title: "UNPROCESSABLE_CONTENT", detail: text)
    }

    func run() async throws -> Response {
        if let refusal = endpoint.refusal { throw Problem(status: 501, title: "NOT_IMPLEMENTED", detail: refusal) }
        // Senders check an address before they have its credentials, often with another method.
        var scope = try request()
        if let reply = try expressions.value(of: "verificationExpression", in: scope), !reply.isNull {
            return try Self.response(reply)
        }
        guard ["ANY", call.request.method.rawValue].contains(webhook.method) else { throw Declined.method }
        let login = WebhookLogin(endpoint: endpoint, tenantID: tenantID, call: call, expressions: expressions)
        scope = try await login.admit(scope) { try request(withAuthorization: true) }
        if let holds = try expressions.value(of: "activationCondition", in: scope), holds != .bool(true) {
            throw webhook["consumeUnmatchedEvents"] == "true" ? Declined.consumed : Declined.condition
        }
        call.note?.set(webhook: webhook.context, tenantID: tenantID)
        try await call.checkQuotas(ofWebhookIn: tenantID)
        let correlation = try await correlate(scope)
        scope.set("correlation", correlation)
        if let reply = try expressions.value(of: "responseExpression", in: scope) { return try Self.response(reply) }
        let body = try expressions.value(of: "responseBodyExpression", in: scope) ?? correlation
        return try Self.response(JSONValue(members: ["body": body]))
    }

    // MARK: The request

    /// The scope with `request`. A browser may add a user's login for this server, which a model must not store.
    private func request(withAuthorization: Bool = false) throws -> JSONObject {
        var (headers, scope) = (JSONObject(), JSONObject())
        for name in Set(call.request.headers.map { $0.name.lowercased() }).sorted()
        where name != "cookie" && (withAuthorization || name != "authorization") {
            headers.set(name, .string(call.request.header(name) ?? ""))
        }
        let (bytes, type) = (call.request.body, call.request.header("Content-Type")?.lowercased() ?? "")
        var body = JSONValue.object(JSONObject())
        if type.hasPrefix("application/x-www-form-urlencoded") {
            body = Self.fields(String(decoding: bytes, as: UTF8.self)[...])
        } else if let parsed = try? JSONParser.parse(bytes, limits: JSONLimits(depth: 64)) {
            body = parsed
        } else if !bytes.isEmpty {
            guard !Call.isJSON(type) else { throw Problem.invalid("The body is not JSON of at most 64 levels") }
            body = .decoded(bytes)
        }
        let parameters = Self.fields(call.request.target.query)
        scope.set("request", JSONValue(members: ["body": body, "headers": .object(headers), "params": parameters]))
        return scope
    }

    private static func fields(_ text: Substring) -> JSONValue {
        var fields = JSONObject()
        for pair in text.replacing("+", with: " ").split(separator: "&") {
            let (name, value) = (pair.prefix { $0 != "=" }, pair.drop { $0 != "=" }.dropFirst())
            fields.set(Call.unescaped(name.utf8), .string(Call.unescaped(value.utf8)))
        }
        return .object(fields)
    }

    // MARK: The effect

    private func correlate(_ scope: JSONObject) async throws -> JSONValue {
        let members = try expressions.variables(of: .object(scope)).members
        let variables = VariableDocument(
            members.map { .init(name: $0.key, value: CanonicalJSON.text($0.value.serialized()[...])) }
        )
        let requester = Requester(subject: "webhook:\(webhook.context)")
        guard let name = webhook.messageName else {
            var command = Command.CreateInstance(definition: .key(endpoint.definitionKey))
            (command.variables, command.tenantID) = (variables, tenantID)
            guard
                let key = try await call.submitFurther(Command(command, by: requester)).createdInstance?
                    .processInstanceKey
            else { throw Call.unexpectedAnswer(Command.CreateInstance.name) }
            call.note?.set(created: key, tenantID: tenantID)
            return JSONValue(members: ["processInstanceKey": .int(key.rawValue), "tenantId": .string(tenantID)])
        }
        let command = Command.PublishMessage(
            name: name,
            correlationKey: try text(of: "correlationKeyExpression", in: scope) ?? "",
            timeToLiveMilliseconds: webhook.timeToLive ?? 0,
            messageID: try text(of: "messageIdExpression", in: scope),
            variables: variables,
            tenantID: tenantID
        )
        do {
            guard case .made(let key, _) = try await call.submitFurther(Command(command, by: requester)) else {
                throw Call.unexpectedAnswer(Command.PublishMessage.name)
            }
            return JSONValue(members: ["messageKey": .int(key.rawValue), "tenantId": .string(tenantID)])
        } catch let problem as Problem where problem.title == Rejection.Code.alreadyExists.name {
            // The sender has repeated a request that was delivered.
            return .object(JSONObject())
        }
    }

    private func text(of name: String, in scope: JSONObject) throws -> String? {
        guard let value = try expressions.value(of: name, in: scope) else { return nil }
        guard let text = value.scalarText else {
            throw Self.unprocessable("'\(name)' gives \(value.kindName) for this request, not a string or a number")
        }
        return text
    }

    /// It shares its origin with the console, so it can set no cookie and run no script.
    private static func response(_ reply: JSONValue) throws -> Response {
        let status = reply.input("statusCode").map { Int($0) ?? 0 } ?? 200
        guard reply.objectValue != nil, (200...599).contains(status) else {
            throw unprocessable("The response must be a context like {statusCode: 200, headers: {}, body: {}}")
        }
        var response = Response(status: status)
        if let body = reply.objectValue?["body"], !body.isNull, status != 204, status != 304 {
            response = body.stringValue.map { .text($0) } ?? .json(body)
            response.status = status
        }
        response.fields = [("Content-Security-Policy", "default-src 'none'; sandbox")]
        for header in reply.objectValue?["headers"]?.objectValue?.members ?? [] {
            let name = header.key.lowercased()
            guard let value = header.value.scalarText, value.utf8.allSatisfy({ (32..<127).contains($0) }),
                name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })
            else { continue }
            if name == "content-type" {
                response.contentType = value
            } else if ["location", "retry-after"].contains(name)
                || name.hasPrefix("x-") && !["x-content-", "x-accel-", "x-sendfile"].contains(where: name.hasPrefix)
            {
                response.fields.append((header.key, value))
            }
        }
        return response
    }
}
