import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Retrying failed runs with another version of their bundle.
enum RetryRoutes {
    private static let runsPerRequest = 100

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/process-instances/{processInstanceKey}/retry",
            "Move a failed run to another version of its bundle, and start the failed steps afresh",
            needs: .oneOf([.modifyInstance, .deploy]),
            audit: .processInstance.action("MODIFY"),
            takes: RunRetryRequest.shape,
            gives: RetriedRun.shape,
            note: "By default to the latest version. `variables` are inputs. A refusal changes nothing",
            handler: retryOne
        ),
        Route(
            .POST,
            "/thalweg/v1/bundles/{processDefinitionKey}/retries",
            "Retry the failed runs of a bundle's earlier versions with this version",
            needs: .oneOf([.modifyInstance, .deploy]),
            audit: .processInstance.action("MODIFY"),
            takes: BundleRetryRequest.shape,
            gives: BundleRetryPage.shape,
            note: "Takes \(runsPerRequest) runs, each by itself. To continue, send `next` as `after`",
            handler: retryMany
        ),
    ]

    @Sendable
    private static func retryOne(_ call: Call) async throws -> Response {
        let (key, body) = (try call.key("processInstanceKey"), try call.object(isRequired: false))
        let request = try RunRetryRequest(request: body)
        let inputs = request.options.inputs ?? VariableDocument()
        var command = RetryRun(key, with: request.definitionKey, inputs: inputs, reason: try call.reason(in: body))
        command.accepted = try call.accepted(in: body)
        return .message(try await Self.change(in: try await call.submit(Command(command)), call))
    }

    private static func change(in answer: Answer, _ call: Call) async throws -> RetriedRun {
        guard case .made(let key, _) = answer else { throw Call.unexpectedAnswer(RetryRun.name) }
        // The retry has happened, even if its record cannot be read at this moment.
        let row = try? await call.seeingAll.existingRow(.instanceChange, key)
        let details = try? JSONParser.parse(row?.text("details", of: .instanceChange) ?? "{}")
        var change = RetriedRun()
        (change.changeKey, change.summary) = (key, row?.text("summary", of: .instanceChange) ?? "")
        change.skippedElementIDs =
            details?.objectValue?["skippedElementIds"]?.arrayValue?.compactMap(\.stringValue) ?? []
        return change
    }

    @Sendable
    private static func retryMany(_ call: Call) async throws -> Response {
        let (target, body) = (try call.key("processDefinitionKey"), try call.object(isRequired: false))
        let request = try BundleRetryRequest(request: body)
        let (inputs, reason) = (request.options.inputs ?? VariableDocument(), try call.reason(in: body))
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
        if let after = request.after { search.position = .after([.key(after)]) }
        let mayDeploy = call.access?.allows(.deploy) == true
        let keys = try await call.narrowed(to: mayDeploy ? .updateInstance : .modifyInstance).page(search).rows.map {
            Key($0.integer("processInstanceKey", of: view) ?? 0)
        }
        var page = BundleRetryPage()
        for key in keys {
            var outcome = BundleRetryOutcome()
            outcome.instanceKey = key.description
            do {
                var command = RetryRun(key, with: target, inputs: inputs, reason: reason)
                command.accepted = accepted
                let answer = try await call.submitFurther(Command(command))
                outcome.summary = try await Self.change(in: answer, call).summary
            } catch let problem as Problem {
                outcome.error = problem.detail
            }
            page.items.append(outcome)
        }
        page.next = keys.count == Self.runsPerRequest ? keys.last : nil
        return .message(page)
    }
}
