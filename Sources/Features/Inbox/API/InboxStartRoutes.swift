import Basics
import Bundles
import Forms
import Gateway
import HTTPAPI
import Inbox
import JSON
import ProcessEngine
import ProcessesFeature

/// Starting a process from its form, for which the permission to create instances is enough.
enum InboxStartRoutes {
    private static let path = "/thalweg/v1/inbox/processes/{processDefinitionKey}"

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/inbox/processes/search",
            "Search the processes that the caller may start",
            needs: .oneOf([.createInstance]),
            audit: .resource,
            takes: .search(.of(.processDefinition)),
            query: ["consistency?": .consistency],
            gives: .page(.processDefinition)
        ) { call in
            let view = View.processDefinition
            let access = call.access.flatMap { $0.isAdministrator ? nil : $0 }
            let own =
                view.oneOf(access?.tenants, "tenantId")
                + view.oneOf(access?.resources(.createInstance), "processDefinitionId")
            let startable = try await [view.equals("state", .text("ACTIVE"))] + notRetired(call)
            return try await call.seeingAll.search(view, within: .all(own + startable))
        },
        Route(
            .POST,
            path + "/form",
            "Evaluate a start form with the values entered so far",
            needs: .oneOf([.createInstance]),
            audit: RouteAudit.resource.readOnly,
            takes: FormRequest.shape,
            gives: EvaluatedStartForm.shape,
            note: "`inputs` are those of a bundle without a form, as its file declares them"
        ) { call in
            let process = try await StartableProcess(call)
            let values = try FormRequest.values(of: call)
            let resolved = try await process.form()?.resolve(values)
            let inputs = resolved == nil ? try await process.bundleInputs() : nil
            return .message(
                EvaluatedStartForm(
                    processID: process.id,
                    name: process.name,
                    tenantID: process.tenantID,
                    components: resolved?.components,
                    isValid: resolved?.violations.isEmpty ?? true,
                    inputs: inputs
                )
            )
        },
        Route(
            .POST,
            path + "/instances",
            "Check values against a start form, and start an instance",
            needs: .oneOf([.createInstance]),
            audit: .processInstance.action("CREATE"),
            takes: FormRequest.shape,
            gives: InstanceStartResult.shape,
            handler: start
        ),
        Route(
            .POST,
            path + "/files",
            "Upload a file for a start form",
            needs: .oneOf([.createInstance]),
            audit: .resource.action("CREATE"),
            body: .stream,
            takes: FormFiles.uploadShape,
            gives: FormFiles.referenceShape,
            status: 201
        ) { call in
            let process = try await StartableProcess(call)
            return try await FormFiles(call, tenantID: process.tenantID).upload(to: process.form()?.form)
        },
    ]

    /// Leaves out retired versions. Beyond the limit the oldest are listed again, and their start is refused.
    private static func notRetired(_ call: Call) async throws -> [SearchFilter] {
        let view = View.retiredDefinition
        let key = "processDefinitionKey"
        let newestFirst = SearchSort(field: view.position(key), isDescending: true)
        let rows = try await call.seeingAll.page(SearchRequest(view: view, sort: [newestFirst], limit: 10_000)).rows
        let keys = rows.map { $0.values[view.position(key)] }
        return keys.isEmpty ? [] : [.compare(field: View.processDefinition.position(key), .notIn, values: keys)]
    }

    @Sendable
    private static func start(_ call: Call) async throws -> Response {
        let process = try await StartableProcess(call)
        let submitted = try await process.form()?.submission()
        let variables = try submitted?.variables ?? FormRequest.values(of: call)
        let creation = Command.CreateInstance(
            definition: .key(process.key),
            variables: try FormRequest.document(variables),
            tenantID: process.tenantID
        )
        try await call.checkQuota(of: process.tenantID, startsInstance: true)
        var command = Command.createInstance(creation)
        // Without login, nobody can follow a request.
        if call.access != nil, await call.backend.status.clusterStatus().featureLevel >= SubmitStart.since.rawValue {
            let content = TaskResult.content(
                components: submitted?.components,
                kept: submitted == nil ? variables : JSONObject()
            )
            command = Command(SubmitStart(creation, content: content))
        }
        guard let instance = try await call.submit(command).createdInstance else {
            throw Call.unexpectedAnswer(Command.CreateInstance.name)
        }
        call.note?.set(created: instance.processInstanceKey, tenantID: instance.tenantID)
        return .message(InstanceStartResult(key: instance.processInstanceKey.description))
    }
}

/// The process definition in the path, which the caller may start.
private struct StartableProcess {
    let call: Call
    let key: Key
    let id: String
    let name: String
    let tenantID: String

    init(_ call: Call) async throws {
        let key = try call.key("processDefinitionKey")
        let row = try await call.seeingAll.existingRow(.processDefinition, key)
        let id = row.text("processDefinitionId", of: .processDefinition)
        let name = row.text("name", of: .processDefinition)
        let tenantID = row.text("tenantId", of: .processDefinition)
        guard call.access?.belongs(to: tenantID) ?? true else { throw Problem.noRow(.processDefinition, key) }
        try call.authorize { try $0.require(.createInstance, on: id) }
        (self.call, self.key, self.id, self.name, self.tenantID) = (call, key, id, name.isEmpty ? id : name, tenantID)
    }

    /// Nil for a process that is no bundle.
    func bundleInputs() async throws -> JSONValue? {
        let key = self.key
        let model = try await self.call.seeingAll.queries { try await $0.definitionXML(key, consistency: $1) }
        guard let source = model.flatMap(CompiledBundle.source) else { return nil }
        // A large file must not hold up the other connections of this thread.
        return await Task.detached { CompiledBundle.declaredInputs(in: source) }.value.objectValue?["inputs"]
    }

    func form() async throws -> FormRequest? {
        try await self.call.startForm(ofDefinition: self.key).map {
            FormRequest(call: self.call, form: $0, tenantID: self.tenantID)
        }
    }
}
