import BPMNModel
import Basics
import Gateway
package import HTTPAPI
import JSON
package import JSONSchema
package import ProcessEngine

/// Forms, by key or by what uses them.
enum FormRoutes {
    private static let shape = Shape.named(
        "Form",
        ["formKey": .key, "formId schema tenantId": .text, "version": .integer]
    )

    static let routes: [Route] = [
        Route(.GET, "/v2/forms/{formKey}", "Get a form", needs: .login, audit: .resource, gives: shape) { call in
            let key = try call.key("formKey")
            let resource = try await call.resource(key)
            guard resource.kind == .form || resource.kind == .embeddedForm, !resource.isDeleted else {
                throw Problem.notFound("No form with key '\(key)' exists")
            }
            return try response(DeployedForm(resource)).answering(call)
        },
        Route(
            .GET,
            "/v2/user-tasks/{userTaskKey}/form",
            "Get the form of a user task",
            needs: .login,
            audit: .userTask,
            answers: [.json(shape), .done],
            note: "Needs permission to read the task"
        ) { call in
            let task = try await call.existingRow(.userTask, try call.key("userTaskKey"))
            return try response(try await call.form(ofTask: task)).answering(call)
        },
        Route(
            .GET,
            "/v2/process-definitions/{processDefinitionKey}/form",
            "Get the start form of a process definition",
            needs: .login,
            audit: .resource,
            answers: [.json(shape), .done],
            note: "Needs permission to read the definition or to start it",
            handler: startForm
        ),
    ]

    @Sendable
    private static func startForm(_ call: Call) async throws -> Response {
        let (key, view) = (try call.key("processDefinitionKey"), View.processDefinition)
        let row = try await call.seeingAll.existingRow(view, key)
        if let access = call.access,
            !access.belongs(to: row.text("tenantId", of: view))
                || !access.allows(.createInstance, on: row.text("processDefinitionId", of: view))
        {
            _ = try await call.existingRow(view, key)
        }
        return try response(try await call.startForm(ofDefinition: key)).answering(call)
    }

    private static func response(_ form: DeployedForm?) -> Response {
        guard let form else { return .done() }
        return .object { writer in
            writer.member("tenantId", form.tenantID)
            writer.member("formId", form.id)
            writer.member("schema", String(decoding: form.schema, as: UTF8.self))
            writer.member("version", form.version)
            writer.keyMember("formKey", form.key)
        }
    }
}

/// One version of a linked, embedded or generated form.
package struct DeployedForm: Sendable {
    package let key: Key
    package let id: String
    package let version: Int64
    package let tenantID: String
    /// JSON, without a byte order mark.
    package let schema: [UInt8]
    /// Set if it was made from data types. It has the key, name and version of the newest of them.
    package private(set) var generated: TypeForm?

    init(_ form: TypeForm, of type: TypeSource, tenantID: String) {
        (self.key, self.id, self.version) = (Key(type.key), type.name.name, Int64(type.name.version ?? 0))
        (self.tenantID, self.schema) = (tenantID, form.json(id: type.name.name).serialized())
        self.generated = form
    }

    init(_ resource: DeployedResource) {
        (self.key, self.id) = (resource.key, resource.id)
        (self.version, self.tenantID) = (resource.version, resource.tenantID)
        let content = resource.file.content
        self.schema = content.starts(with: [0xEF, 0xBB, 0xBF]) ? Array(content.dropFirst(3)) : content
    }
}

/// Neither checks a permission: whoever may use a task or start a process may read its form.
extension Call {
    /// - Parameter task: a row of `View.userTask`.
    package func form(ofTask task: ViewRow) async throws -> DeployedForm? {
        guard let key = task.integer("formKey", of: .userTask) else { return nil }
        let resource = try await self.seeingAll.resource(Key(key))
        guard resource.kind == nil else { return DeployedForm(resource) }
        let definition = Key(task.integer("processDefinitionKey", of: .userTask) ?? 0)
        guard
            let model = try await self.model(
                ofDefinition: definition,
                id: task.text("processDefinitionId", of: .userTask)
            ),
            let index = model.index(of: task.text("elementId", of: .userTask))
        else { return nil }
        return try await self.generatedForm(
            for: model.elements[index].formData,
            tenantID: resource.tenantID,
            upTo: resource.key
        )
    }

    /// - Throws: 404 if the definition links a form that is not deployed.
    package func startForm(ofDefinition key: Key) async throws -> DeployedForm? {
        let (definitions, view) = (View.processDefinition, View.resourceVersion)
        let row = try await self.seeingAll.existingRow(definitions, key)
        let processID = row.text("processDefinitionId", of: definitions)
        let hasStartForm = row.integer("hasStartForm", of: definitions) == 1
        // Its types may have been deployed after it.
        let model = try await self.model(ofDefinition: key, id: processID) { xml in
            hasStartForm || xml.firstRange(of: "structureRef".utf8) != nil
        }
        guard let model else { return nil }
        guard hasStartForm, let form = model.startForm, case .literal(let id) = form.link.id else {
            return try await self.generatedForm(for: model.startData, tenantID: row.text("tenantId", of: definitions))
        }
        var filters = [
            view.equals("resourceId", .text(id)), view.equals("kind", .text(form.kind.rawValue)),
            view.equals("tenantId", .text(row.text("tenantId", of: definitions))),
        ]
        if form.link.bindingType == .deployment {
            let deployment = row.values[definitions.position("deploymentKey")]
            filters.append(.compare(field: view.position("deploymentKey"), .lessOrEqual, values: [deployment]))
        } else {
            filters.append(.compare(field: view.position("deletedAt"), .exists, values: [.integer(0)]))
        }
        if case .literal(let tag)? = form.link.versionTag { filters.append(view.equals("versionTag", .text(tag))) }
        let newestFirst = [SearchSort(field: view.position("version"), isDescending: true)]
        let request = SearchRequest(view: view, filter: .all(filters), sort: newestFirst, limit: 1)
        guard let found = try await self.seeingAll.page(request).rows.first.map(DeployedResource.init), !found.isDeleted
        else {
            throw Problem.notFound("The start form \(Problem.quoted(id)) of process '\(processID)' is not deployed")
        }
        return DeployedForm(found)
    }
}
