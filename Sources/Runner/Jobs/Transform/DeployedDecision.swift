import Basics
import CommandLineClient
import DMN
import JSON
import JobKit

/// The latest version of a decision in a job's tenant. An attempt fetches it once and writes its output from the first
/// row, so one output never mixes versions.
struct DeployedDecision: Sendable {
    let id: String
    let version: Int
    let file: DMNFile
    var imports: [DMNFile] = []

    /// Parsing a large table blocks, so this belongs on the job's own thread.
    func compile() throws -> (Decision, DecisionModel) {
        do {
            let model = try DecisionModel.parse(file, others: imports)
            if let decision = model.decision(id: id) { return (decision, model) }
        } catch {
            throw JobFailure.unsupported("This runner cannot read the decision \(quoted(id)). Upgrade it. \(error)")
        }
        throw JobFailure.badContent("The file of the decision \(quoted(id)) does not contain it")
    }

    static func fetch(_ id: String, from cluster: ClusterAccess) async throws -> DeployedDecision {
        var body = JSONFields()
        body["filter"] = JSONValue(members: [
            "decisionDefinitionId": .string(id), "isLatestVersion": .bool(true),
            "tenantId": .string(cluster.job.tenantID),
        ])
        let about = "the decision \(quoted(id))"
        let found = try await cluster.send(
            APIRequest(.post, "decision-definitions", "search", body: body, about: about)
        )
        guard let definition = found.member("items")?.arrayValue?.first else {
            throw JobFailure(
                "NOT_FOUND",
                "The decision \(quoted(id)) is not deployed. Deploy its .dmn file",
                isFinal: false
            )
        }
        let key = definition.text("decisionDefinitionKey")
        let xml = try await cluster.bytes(of: APIRequest(.get, "decision-definitions", key, "xml", about: about))
        var decision = DeployedDecision(
            id: id,
            version: definition.member("version")?.integerValue ?? 0,
            file: DMNFile(name: id, bytes: xml)
        )
        let request = APIRequest(.get, "decisions", key, "imports", root: APIRequest.ownRoot, about: about)
        for item in try await cluster.send(request).member("items")?.arrayValue ?? [] {
            let bytes = Base64.decode(padded: item.text("content")) ?? []
            decision.imports.append(DMNFile(name: item.text("resourceName"), bytes: bytes))
        }
        return decision
    }
}
