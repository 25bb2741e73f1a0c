import ConnectorKit
import Gateway
import HTTPAPI
import NIOHTTP1
import StateMachine

/// Camunda's webhook connector, under the path that its runtime uses. The model says how callers authenticate.
enum InboundRoutes {
    static let routes: [Route] = [HTTPMethod.GET, .POST, .PUT, .PATCH, .DELETE].map { method in
        Route(
            method,
            "/inbound/{context}",
            "Call a webhook connector",
            needs: .open,
            audit: .processInstance.folded,
            body: .event,
            answers: [],
            handler: deliver
        )
    }

    @Sendable
    private static func deliver(_ call: Call) async throws -> Response {
        guard let models = call.services[ConnectorModels.self], models.servesWebhooks else {
            throw Problem.notFound("This node serves no webhook connectors. Start it with --camunda-connectors")
        }
        let context = Call.unescaped(call.parameter.utf8)
        let tenantID = try call.tenantID(named: call.queryText("tenantId") ?? defaultTenantID)
        let all = try await models.endpoints(context, tenantID: tenantID, call)
        guard let first = all.first else {
            throw Problem.notFound("No deployed process has the webhook \(Problem.quoted(context))")
        }
        guard all.allSatisfy({ $0.processID == first.processID }) else {
            throw Problem(
                status: 409,
                title: "INVALID_STATE",
                detail: "Several processes have this webhook. Give each its own 'inbound.context'"
            )
        }
        // Events may share a path. The first one takes the request that accepts its method, caller and content.
        var declined = WebhookDelivery.Declined.method
        for endpoint in all {
            do {
                return try await WebhookDelivery(endpoint, tenantID: tenantID, call).run()
            } catch let reason as WebhookDelivery.Declined {
                declined = max(declined, reason)
            } catch let fault as ConnectorExpressions.Fault {
                throw WebhookDelivery.unprocessable(fault.text)
            }
        }
        return try declined.response(methods: Set(all.map(\.webhook.method)).sorted())
    }
}
