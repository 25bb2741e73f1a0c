import BPMNParsing
import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature
import XMLReading

/// What the inbox shows of a task besides its fields and its form.
enum TaskSummaryRoute {
    static let route = Route(
        .GET,
        "/thalweg/v1/inbox/tasks/{userTaskKey}/summary",
        "Get a task's instructions, and what was submitted for it",
        needs: .login,
        audit: .userTask,
        query: TaskNoteRoutes.personShape,
        gives: ShownTaskSummary.shape,
        note: "Needs the permission to read the task. Only whoever has completed it through the inbox, or may read its "
            + "instance, gets the form's `components`, or the `variables` of a task without a form",
        handler: summary
    )

    @Sendable
    private static func summary(_ call: Call) async throws -> Response {
        let task = try await call.existingRow(.userTask, try call.key("userTaskKey"))
        let definition = Key(task.integer("processDefinitionKey", of: .userTask) ?? 0)
        let model = try await call.seeingAll.queries { try await $0.definitionXML(definition, consistency: $1) } ?? []
        let elementID = task.text("elementId", of: .userTask)
        // A large model must not hold up the other connections of this thread.
        let instructions = await Task.detached { Self.documentation(of: elementID, in: model) }.value
        let result = try await TaskResult.visible(of: [task], call)[task.values[0]]
        let completer = result?.personName ?? task.text("completedBy", of: .userTask)
        let variables = result?.submittedVariables
        return .message(
            ShownTaskSummary(
                instructions: instructions,
                completedBy: completer.isEmpty ? nil : completer,
                components: result?.components,
                variables: variables,
                isTooLarge: result != nil && result?.components == nil && variables == nil,
                excludesCaller: task.excludes(call.access)
            )
        )
    }

    /// The engine's models keep no documentation, which would only take memory in every group.
    private static func documentation(of id: String, in model: [UInt8]) -> String? {
        var format = XMLFormat.bpmn
        // An extension may have the same id as the task.
        format.otherNamespaces = []
        format.keepsText = { document, element in document[element].name == "documentation" }
        guard let document = try? XMLReader.read(model, format: format),
            let task = document.elements.firstIndex(where: { $0["id"] == id })
        else { return nil }
        let text = document.children(of: task, "documentation").map { document[$0].text }.joined(separator: "\n\n")
        return text.allSatisfy(\.isWhitespace) ? nil : text
    }
}
