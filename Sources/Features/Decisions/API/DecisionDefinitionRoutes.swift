import Basics
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// Deployed decisions, and the DMN files that they are in.
enum DecisionDefinitionRoutes {
    static let routes: [Route] = [
        Route.search("/v2/decision-definitions/search", .decisionDefinition, needs: .login, audit: .decision),
        Route.row(
            "/v2/decision-definitions/{decisionDefinitionKey}",
            .decisionDefinition,
            needs: .login,
            audit: .decision
        ),
        Route(
            .GET,
            "/v2/decision-definitions/{decisionDefinitionKey}/xml",
            "Get the DMN file of a decision",
            needs: .login,
            audit: .decision,
            answers: [.other("text/xml")]
        ) { call in
            try Response.bytes(try await decision(call).whole.file.content, contentType: "text/xml").answering(call)
        },
        Route.search("/v2/decision-requirements/search", .decisionRequirements, needs: .login, audit: .decision),
        Route.row(
            "/v2/decision-requirements/{decisionRequirementsKey}",
            .decisionRequirements,
            needs: .login,
            audit: .decision
        ),
        Route(
            .GET,
            "/v2/decision-requirements/{decisionRequirementsKey}/xml",
            "Get a DMN file",
            needs: .login,
            audit: .decision,
            answers: [.other("text/xml")]
        ) { call in
            let key = try call.key("decisionRequirementsKey")
            _ = try await call.existingRow(.decisionRequirements, key)
            let content = try await call.seeingAll.resource(key).file.content
            return try Response.bytes(content, contentType: "text/xml").answering(call)
        },
        Route(
            .GET,
            "/thalweg/v1/decisions/{decisionDefinitionKey}",
            "Get the table or expression of a decision as JSON",
            needs: .login,
            audit: .decision,
            gives: ["id name type": .text, "requiredDecisions": [.text], "expression?": .text, "table?": .variables],
            note: "Needs permission to read its definition",
            handler: logic
        ),
        Route(
            .GET,
            "/thalweg/v1/decisions/{decisionDefinitionKey}/imports",
            "Get the DMN files that a decision's file imports, in Base64",
            needs: .login,
            audit: .decision,
            gives: ItemList<ImportedDecisionFile>.shape,
            note: "Needs permission to read its definition"
        ) { call in
            let items = try await imports(of: try await decision(call).whole, call).map {
                ImportedDecisionFile(name: $0.name, content: Base64.encode($0.content))
            }
            return .message(ItemList(items))
        },
    ]

    static let viewRules = [
        ViewRule(.decisionDefinition) { viewer in
            // Runners evaluate decisions for each row of a transform.
            let types = ["thalweg:transform", "thalweg:dry-run"]
            let isRunner = viewer.access.resources(.work)?.contains { types.contains(where: $0.hasPrefix) } ?? true
            return isRunner ? [] : viewer.granted(.readDecision, on: "decisionDefinitionId")
        },
        ViewRule(.decisionRequirements, needs: .readDecisionRequirements, on: "decisionRequirementsId"),
    ]

    /// The decision in the path, if the caller may read it, and the file that it is in.
    private static func decision(_ call: Call) async throws -> (id: String, whole: DeployedResource) {
        let view = View.decisionDefinition
        let row = try await call.existingRow(view, try call.key("decisionDefinitionKey"))
        let whole = try await call.seeingAll.resource(Key(row.integer("decisionRequirementsKey", of: view) ?? 0))
        return (row.text("decisionDefinitionId", of: view), whole)
    }

    private static func imports(of resource: DeployedResource, _ call: Call) async throws -> [DeploymentResource] {
        var files: [DeploymentResource] = []
        for key in resource.importedKeys { files.append(try await call.seeingAll.resource(key).file) }
        return files
    }

    @Sendable
    private static func logic(_ call: Call) async throws -> Response {
        let (id, whole) = try await Self.decision(call)
        let imports = try await Self.imports(of: whole, call)
        return .json(try await DecisionReader.json(of: id, in: whole.file, importing: imports))
    }
}
