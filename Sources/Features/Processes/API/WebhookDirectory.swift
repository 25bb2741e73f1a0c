import Gateway
package import HTTPAPI
import ProcessEngine

/// A node's service that knows the webhooks of deployed models.
package protocol WebhookDirectory: Sendable {
    /// By path, the processes whose latest versions have it. The first one owns it.
    func claimants(in tenantID: String, _ call: Call) async throws -> [String: [String]]
}

extension Call {
    /// About the processes of a deployment whose webhooks start nothing, because another process has their path.
    func takenWebhooks(of deployment: Answer.Deployment, _ resources: [DeploymentResource]) async throws -> [String] {
        guard resources.contains(where: { $0.content.firstRange(of: "inbound.context".utf8) != nil }),
            let all = try await services[(any WebhookDirectory).self]?.claimants(in: deployment.tenantID, self)
        else { return [] }
        return all.sorted { $0.key < $1.key }.flatMap { path, claimants in
            deployment.processes.filter { claimants.dropFirst().contains($0.processID) }.map {
                "\($0.resourceName): warning: The webhook '\(path)' belongs to the process '\(claimants[0])', and "
                    + "starts no instance of '\($0.processID)'. Give each its own 'inbound.context' [shared-webhook]"
            }
        }
    }
}
