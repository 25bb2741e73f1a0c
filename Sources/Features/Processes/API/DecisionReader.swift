import Authentication
import DMN
import HTTPAPI
package import JSON
package import ProcessEngine

/// Parses DMN files for routes on a separate thread, so that a large file does not block an event loop.
package enum DecisionReader {
    private static let lane = SlowWorkQueue("decisions", limit: 64)
    private static let warningLimit = 100

    /// Empty when too many files are queued for parsing.
    static func warnings(of resources: [DeploymentResource]) async -> [String] {
        guard resources.contains(where: \.hasDecisions) else { return [] }
        let found = await self.lane.run { () -> [String] in
            var warnings: [String] = []
            for file in resources where file.hasDecisions && warnings.count < Self.warningLimit {
                warnings += (try? file.decisionModel(beside: resources))?.warnings().map(\.description) ?? []
            }
            return Array(warnings.prefix(Self.warningLimit))
        }
        return found ?? []
    }

    /// The table or expression of one decision.
    package static func json(
        of decisionID: String,
        in file: DeploymentResource,
        importing imports: [DeploymentResource]
    ) async throws -> JSONValue {
        let result = await self.lane.run { Result { try file.decisionModel(beside: imports) } }
        guard let result else {
            let detail = "Too many decisions are being read. Try again in a moment"
            throw Problem(status: 503, title: "RESOURCE_EXHAUSTED", detail: detail)
        }
        return try result.get().decision(id: decisionID)?.json ?? .null
    }
}
