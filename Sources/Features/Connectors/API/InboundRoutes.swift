import Basics
import ConnectorKit
import Gateway
import HTTPAPI
import StateMachine

/// Camunda's webhook connector, under the path that its runtime uses. The model says how callers authenticate.
enum InboundRoutes {
    static let routes: [Route] = [RequestMethod.GET, .POST, .PUT, .PATCH, .DELETE].map { method in
        Route(
            method,
            "/inbound/{context}",
            "Call a webhook connector",
            needs: .open,
            audit: .processInstance.folded,
            body: .payload,
            answers: [],
            handler: deliver
        )
    }

    @Sendable
    private static func deliver(_ call: Call) async throws -> Response {
        guard let models = call.services[ConnectorModels.self], models.servesWebhooks else {
            throw Problem.notFound("This node serves no webhook connectors. Start it with --camunda-connectors")
        }
        let context = PercentEncoding.decode(call.parameter.utf8)
        let tenantID = try call.tenantID(named: call.queryText("tenantId") ?? defaultTenantID)
        let path = try await models.webhooks.path(context, tenantID: tenantID, call)
        guard let newest = path.served.first else {
            throw Problem.notFound("No deployed process has the webhook \(Problem.quoted(context))")
        }
        do {
            return try await deliver(WebhookRequest(call, tenantID: tenantID), to: path)
        } catch let declined as WebhookDelivery.Declined {
            return try declined.response(methods: Set(newest.endpoints.map(\.webhook.method)).sorted())
        } catch let fault as ConnectorExpressions.Fault {
            throw WebhookDelivery.unprocessable(fault.text)
        }
    }

    /// Each version judges the request by its own settings. If none takes it, the newest one's reason is the response.
    private static func deliver(_ request: WebhookRequest, to path: WebhookIndex.Path) async throws -> Response {
        var (accepted, refusals) = ([WebhookDelivery](), [any Error]())
        var outage: Problem?
        for (place, version) in path.served.enumerated() {
            do {
                switch try await admission(of: request, to: version) {
                case .reply(let response): if place == 0 { return response }
                case .accepted(let delivery):
                    let isServed = version.isLatest || delivery.messageName.map(version.messageNames.contains) == true
                    if isServed { accepted.append(delivery) }
                }
            } catch {
                refusals.append(error)
                // An older version that is unsupported stays so, and must not block its successors.
                if let problem = error as? Problem, problem.status == 503 || problem.status == 501 && version.isLatest {
                    outage = outage ?? problem
                }
            }
        }
        for delivery in accepted {
            if let renamed = try await delivery.underFormerName(in: path) { return try await renamed.run() }
        }
        if accepted.count > 1 || outage != nil {
            // The oldest instances have waited longest.
            for delivery in accepted.reversed() where try await delivery.isAwaited() { return try await delivery.run() }
        }
        // The request may be meant for the version that could not judge it, so the sender has to repeat it.
        if let outage { throw outage }
        // An instance of any of these versions may come to wait for it.
        let chosen = accepted.filter(\.needsNoWaitingInstance)
        guard let first = chosen.first ?? accepted.first else {
            throw refusals.first ?? WebhookDelivery.Declined.condition
        }
        for delivery in chosen.dropFirst() { _ = try await delivery.run() }
        return try await first.run()
    }

    /// Events may share a path. The first one takes the request that accepts its method, caller and content.
    private static func admission(of request: WebhookRequest, to version: WebhookIndex.Version) async throws
        -> WebhookDelivery.Admission
    {
        var declined = WebhookDelivery.Declined.method
        for endpoint in version.endpoints {
            do {
                return try await WebhookDelivery.admit(request, to: endpoint)
            } catch let reason as WebhookDelivery.Declined {
                declined = max(declined, reason)
            }
        }
        throw declined
    }
}
