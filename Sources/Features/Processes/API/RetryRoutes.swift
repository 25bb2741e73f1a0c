import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Retrying failed runs with another version of their bundle.
enum RetryRoutes {
    private static let runsPerRequest = 100
    private static let shape: Shape = ["variables?": .variables, "reason?": .text, "accept?": [.name]]

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/process-instances/{processInstanceKey}/retry",
            "Move a failed run to another version of its bundle, and start the failed steps afresh",
            needs: .oneOf([.modifyInstance, .deploy]),
            audit: .processInstance.action("MODIFY"),
            takes: shape.and(["processDefinitionKey?": .key]),
            gives: ["changeKey": .key, "summary": .text, "skippedElementIds": [.text]],
            note: "By default to the latest version. `variables` are inputs. A refusal changes nothing",
            handler: retryOne
        ),
        Route(
            .POST,
            "/thalweg/v1/bundles/{processDefinitionKey}/retries",
            "Retry the failed runs of a bundle's earlier versions with this version",
            needs: .oneOf([.modifyInstance, .deploy]),
            audit: .processInstance.action("MODIFY"),
            takes: shape.and(["after?": .key]),
            gives: ["items": [["processInstanceKey": .key, "summary error": .text.orNull]], "next": Shape.key.orNull],
            note: "Takes \(runsPerRequest) runs, each by itself. To continue, send `next` as `after`",
            handler: retryMany
        ),
    ]

    @Sendable
    private static func retryOne(_ call: Call) async throws -> Response {
        let (key, body) = (try call.key("processInstanceKey"), try call.object(isRequired: false))
        var command = RetryRun(
            key,
            with: try body.key("processDefinitionKey"),
            inputs: try body.variables(),
            reason: try call.reason(in: body)
        )
        command.accepted = try call.accepted(in: body)
        return .json(.object(try await Self.change(in: try await call.submit(Command(command)), call)))
    }

    private static func change(in answer: Answer, _ call: Call) async throws -> JSONObject {
        guard case .made(let key, _) = answer else { throw Call.unexpectedAnswer(RetryRun.name) }
        // The retry has happened, even if its record cannot be read at this moment.
        let row = try? await call.seeingAll.existingRow(.instanceChange, key)
        let details = try? JSONParser.parse(row?.text("details", of: .instanceChange) ?? "{}")
        var change = JSONObject()
        change.set("changeKey", .string(key.description))
        change.set("summary", .string(row?.text("summary", of: .instanceChange) ?? ""))
        change.set("skippedElementIds", details?.objectValue?["skippedElementIds"] ?? .array([]))
        return change
    }

    @Sendable
    private static func retryMany(_ call: Call) async throws -> Response {
        let (target, body) = (try call.key("processDefinitionKey"), try call.object(isRequired: false))
        let (inputs, reason) = (try body.variables(), try call.reason(in: body))
        let accepted = try call.accepted(in: body)
        let definition = try await call.existingRow(.processDefinition, target)
        func field(_ name: String) -> ViewValue { definition.values[View.processDefinition.position(name)] }
        let view = View.processInstance
        let failed = SearchFilter.all([
            view.equals("processDefinitionId", field("processDefinitionId")),
            view.equals("tenantId", field("tenantId")),
            .compare(field: view.position("processDefinitionVersion"), .less, values: [field("version")]),
            view.equals("state", .text("ACTIVE")), view.equals("hasIncident", .integer(1)),
        ])
        var search = SearchRequest(view: view, filter: failed, limit: Self.runsPerRequest)
        if let after = try body.key("after") { search.position = .after([.key(after)]) }
        let mayDeploy = call.access?.allows(.deploy) == true
        let keys = try await call.narrowed(to: mayDeploy ? .updateInstance : .modifyInstance).page(search).rows.map {
            Key($0.integer("processInstanceKey", of: view) ?? 0)
        }
        var items: [JSONValue] = []
        for key in keys {
            var (summary, error) = (JSONValue.null, JSONValue.null)
            do {
                var command = RetryRun(key, with: target, inputs: inputs, reason: reason)
                command.accepted = accepted
                let answer = try await call.submitFurther(Command(command))
                summary = try await Self.change(in: answer, call)["summary"] ?? .null
            } catch let problem as Problem {
                error = .string(problem.detail)
            }
            items.append(
                JSONValue(members: ["processInstanceKey": .string(key.description), "summary": summary, "error": error])
            )
        }
        let next = keys.count == Self.runsPerRequest ? keys.last : nil
        return .json(
            JSONValue(members: ["items": .array(items), "next": next.map { .string($0.description) } ?? .null])
        )
    }
}
