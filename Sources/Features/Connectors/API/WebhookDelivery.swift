import BPMNModel
import Basics
import ConnectorKit
import Connectors
import FEEL
import Gateway
import HTTPAPI
import JSON
import JobKit
import ProcessEngine
import ProcessesFeature

/// A request that an event with the webhook connector has accepted.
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

    enum Admission {
        /// From `verificationExpression`. The request has no effect.
        case reply(Response)
        case accepted(WebhookDelivery)
    }

    /// Unauthenticated callers can trigger expressions, so they get a tenth of the usual budget, and what it takes to
    /// read their request.
    private static let stepLimit = 100_000
    private static let longestWait = Duration.seconds(30)

    private let endpoint: WebhookIndex.Endpoint
    private let request: WebhookRequest
    private let expressions: ConnectorExpressions
    /// Without credentials.
    private let scope: JSONObject
    private let correlationKey: String
    private(set) var messageName: String?

    private var webhook: InboundWebhook { endpoint.webhook }
    private var call: Call { request.call }
    private var tenantID: String { request.tenantID }

    /// False if it fails unless an instance waits for it now.
    var needsNoWaitingInstance: Bool { webhook.isProcessStart || !webhook.isSynchronous }

    static func unprocessable(_ text: String) -> Problem {
        Problem(status: 422, title: "UNPROCESSABLE_CONTENT", detail: text)
    }

    // MARK: The checks

    /// Changes nothing.
    ///
    /// - Throws: `Declined` if another event may take the request.
    static func admit(_ request: WebhookRequest, to endpoint: WebhookIndex.Endpoint) async throws -> Admission {
        if let refusal = endpoint.refusal { throw Problem(status: 501, title: "NOT_IMPLEMENTED", detail: refusal) }
        let (webhook, call) = (endpoint.webhook, request.call)
        let environment = FEELEnvironment(
            nowEpochMilliseconds: SystemClock.now.rawValue,
            stepLimit: stepLimit + call.request.body.count,
            memoryLimitBytes: (4 << 20) + 32 * call.request.body.count,
            randomSeed: .random(in: 0...UInt64.max)
        )
        let expressions = ConnectorExpressions(webhook.settings, environment: environment)
        defer { call.services[ConnectorModels.self]?.log(expressions.takeFailures(), of: endpoint) }
        let storesUploads = webhook.storesUploads
        var scope = try await request.scope(storesUploads: storesUploads)
        // Senders check an address before they have its credentials, often with another method.
        if let reply = try expressions.value(of: "verificationExpression", in: scope), !reply.isNull {
            return .reply(try response(reply))
        }
        // Programs that check links send HEAD, which must start nothing.
        guard call.request.method != .HEAD else { throw Declined.method }
        guard ["ANY", call.request.method.rawValue].contains(webhook.method) else { throw Declined.method }
        let login = WebhookLogin(endpoint: endpoint, tenantID: request.tenantID, call: call, expressions: expressions)
        scope = try await login.admit(scope) {
            try await request.scope(storesUploads: storesUploads, withAuthorization: true)
        }
        if let holds = try expressions.value(of: "activationCondition", in: scope), holds != .bool(true) {
            throw webhook.consumesUnmatched ? Declined.consumed : Declined.condition
        }
        let key = webhook.messageName == nil ? nil : try text(of: "correlationKeyExpression", expressions, in: scope)
        return .accepted(
            Self(
                endpoint: endpoint,
                request: request,
                expressions: expressions,
                scope: scope,
                correlationKey: key ?? "",
                messageName: webhook.messageName
            )
        )
    }

    /// Whether an instance waits for it now.
    func isAwaited() async throws -> Bool { try await waitingInstance() != nil }

    /// The delivery for an instance that waits at this webhook under the name that its message had before a migration.
    func underFormerName(in path: WebhookIndex.Path) async throws -> WebhookDelivery? {
        let own = path.served.first { $0.definitionKey == endpoint.definitionKey }?.modelNames ?? []
        guard messageName != nil, !webhook.isProcessStart, !path.knownNames.isSubset(of: own) else { return nil }
        let view = View.messageSubscription
        for row in try await subscriptions(to: path.knownNames.subtracting(own).sorted(), limit: 1_000) {
            let (definition, element) = (row.integer("processDefinitionKey", of: view), row.text("elementId", of: view))
            let waitsHere = path.endpoints.contains {
                $0.definitionKey.rawValue == definition && $0.webhook.elementID == element
                    && $0.webhook.messageName == messageName
            }
            guard waitsHere else { continue }
            var renamed = self
            renamed.messageName = row.text("messageName", of: view)
            return renamed
        }
        return nil
    }

    private func waitingInstance() async throws -> Key? {
        guard let messageName, let row = try await subscriptions(to: [messageName], limit: 1).first else { return nil }
        return Key(row.integer("processInstanceKey", of: .messageSubscription) ?? 0)
    }

    private func subscriptions(to names: [String], limit: Int) async throws -> [ViewRow] {
        let view = View.messageSubscription
        let filters: [SearchFilter] = [
            .compare(field: view.position("messageName"), .in, values: names.map { .text($0) }),
            view.equals("correlationKey", .text(correlationKey)), view.equals("tenantId", .text(tenantID)),
            view.equals("messageSubscriptionType", .text("PROCESS_EVENT")),
        ]
        return try await call.currentPage(SearchRequest(view: view, filter: .all(filters), limit: limit)).rows
    }

    // MARK: The effect

    func run() async throws -> Response {
        call.note?.set(webhook: webhook.context, tenantID: tenantID)
        try await call.checkQuotas(ofWebhookIn: tenantID)
        defer { call.services[ConnectorModels.self]?.log(expressions.takeFailures(), of: endpoint) }
        var scope = scope
        if webhook.storesUploads { scope.set("documents", .array(try await request.documents())) }
        let members = try expressions.variables(of: .object(scope)).members
        let variables = VariableDocument(
            members.map { .init(name: $0.key, value: CanonicalJSON.textKeepingPoints($0.value.serialized()[...])) }
        )
        let failures = reportedFailures()
        // Beforehand, because the message may end the instance. The request does not depend on it.
        if let failures, let key = try? await waitingInstance() {
            _ = try? await call.submitAsNode(NoteFailedExpressions(failures, ofInstance: key))
        }
        let correlation =
            if let messageName {
                try await send(messageName, variables, failures)
            } else {
                try await start(variables, failures)
            }
        scope.set("correlation", correlation)
        if let reply = try expressions.value(of: "responseExpression", in: scope) { return try Self.response(reply) }
        let body = try expressions.value(of: "responseBodyExpression", in: scope) ?? correlation
        return try Self.response(JSONValue(members: ["body": body]))
    }

    private var requester: Requester { Requester(subject: "webhook:\(webhook.context)") }

    /// Logs the failures so far. Nil if there are none.
    private func reportedFailures() -> ReportedFailures? {
        let found = expressions.takeFailures()
        call.services[ConnectorModels.self]?.log(found, of: endpoint)
        guard !found.isEmpty else { return nil }
        var failures = ReportedFailures()
        for one in found {
            failures.add(elementID: webhook.elementID, place: one.place, expression: one.expression, reason: one.reason)
        }
        return failures
    }

    private func start(_ variables: VariableDocument, _ failures: ReportedFailures?) async throws -> JSONValue {
        var command = Command.CreateInstance(definition: .key(endpoint.definitionKey))
        (command.variables, command.tenantID) = (variables, tenantID)
        command.failedExpressions = failures?.text
        let answer: Answer
        if webhook.isSynchronous {
            command.awaitedResult = AwaitedResult(fetchVariables: [])
            let options = RequestOptions(timeout: Self.longestWait)
            let first = try await call.submitWaiting(Command(command, by: requester), options: options)
            answer = try await call.seeingAll.awaited(command, first)
        } else {
            answer = try await call.submitFurther(Command(command, by: requester))
        }
        guard let instance = answer.createdInstance else { throw Call.unexpectedAnswer(Command.CreateInstance.name) }
        call.note?.set(created: instance.processInstanceKey, tenantID: tenantID)
        let result = correlation(["processInstanceKey": instance.processInstanceKey])
        guard webhook.isSynchronous else { return result }
        var values = JSONObject()
        for entry in instance.variables?.entries ?? [] { values.set(entry.name, try JSONParser.parse(entry.value)) }
        return result.settingInput("variables", to: .object(values))
    }

    private func send(_ name: String, _ variables: VariableDocument, _ failures: ReportedFailures?) async throws
        -> JSONValue
    {
        var failed = failures?.text
        if failed != nil, await call.backend.status.clusterStatus().featureLevel < 6 { failed = nil }
        // A suspended instance takes buffered messages when it is resumed, and the sender will not repeat this one.
        let suspended = try await call.suspendedRecipient(of: name, correlationKey: correlationKey, tenantID: tenantID)
        let lifetime = max(webhook.timeToLive ?? 0, suspended == nil ? 0 : DurationText.longest)
        if webhook.isSynchronous, suspended == nil {
            var command = Command.CorrelateMessage(
                name: name,
                correlationKey: correlationKey,
                variables: variables,
                tenantID: tenantID
            )
            command.failedExpressions = failed
            guard let taken = try await call.submitFurther(Command(command, by: requester)).correlation else {
                throw Call.unexpectedAnswer(Command.CorrelateMessage.name)
            }
            return correlation(["processInstanceKey": taken.processInstanceKey, "messageKey": taken.key])
        }
        var command = Command.PublishMessage(
            name: name,
            correlationKey: correlationKey,
            timeToLiveMilliseconds: lifetime,
            messageID: try Self.text(of: "messageIdExpression", expressions, in: scope),
            variables: variables,
            tenantID: tenantID
        )
        command.failedExpressions = failed
        do {
            guard case .made(let key, _) = try await call.submitFurther(Command(command, by: requester)) else {
                throw Call.unexpectedAnswer(Command.PublishMessage.name)
            }
            guard webhook.isSynchronous, let suspended else { return correlation(["messageKey": key]) }
            return correlation(["processInstanceKey": suspended, "messageKey": key])
        } catch let problem as Problem where problem.title == Rejection.Code.alreadyExists.name {
            // The sender has repeated a request that was delivered.
            return .object(JSONObject())
        }
    }

    private func correlation(_ keys: KeyValuePairs<String, Key>) -> JSONValue {
        var object = JSONObject()
        for (name, key) in keys { object.set(name, .int(key.rawValue)) }
        object.set("tenantId", .string(tenantID))
        return .object(object)
    }

    private static func text(of name: String, _ expressions: ConnectorExpressions, in scope: JSONObject) throws
        -> String?
    {
        guard let value = try expressions.value(of: name, in: scope) else { return nil }
        guard let text = value.scalarText else {
            throw unprocessable("'\(name)' gives \(value.kindName) for this request, not a string or a number")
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
