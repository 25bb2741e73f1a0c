import Authentication
import FEELChecking
import HTTPAPI
import JSON
import JSONSchema
import ProcessEngine

extension Call {
    private static let reviews = SlowWorkQueue("reviews", limit: 64)

    /// What the checker finds in the files of a deployment. Empty when too many files are queued.
    func expressionWarnings(in resources: [DeploymentResource], tenantID: String) async -> [String] {
        var types: [String: JSONValue] = [:]
        var warnings: [String] = []
        // Each round learns of the deployed types that the files, or the types of the last round, refer to.
        for _ in 0..<4 {
            let found = await Self.reviews.run { [types] in
                let review = ExpressionReview(resources.map { ($0.name, $0.content) }, types: types)
                let warnings = review.warnings
                return (warnings: warnings, missing: review.schemas.missing.sorted())
            }
            warnings = found?.warnings ?? warnings
            let knownCount = types.count
            for text in found?.missing.prefix(50) ?? [] {
                guard let name = TypeName(text) else { continue }
                types[text] = try? await self.dataType(name, tenantID: tenantID)?.document()
            }
            if types.count == knownCount { break }
        }
        return Array(warnings.prefix(10 * PlacedFinding.limit))
    }
}
