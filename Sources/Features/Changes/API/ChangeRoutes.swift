import BPMNParsing
import Basics
import BundlesFeature
import Changes
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

/// Changes the model of one running instance.
enum ChangeRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/process-instances/{processInstanceKey}/changes",
            "Change the model of one running instance",
            needs: .oneOf([.modifyInstance, .deploy]),
            audit: .processInstance.action("MIGRATE"),
            takes: InstanceChangeRequest.shape,
            flags: ["dryRun"],
            gives: InstanceChangeResult.shape,
            note: "`model` and `edits` also need permission to deploy",
            handler: change
        ),
        Route.search("/thalweg/v1/instance-changes/search", .instanceChange, needs: .login, audit: .processInstance),
    ]

    @Sendable
    private static func change(_ call: Call) async throws -> Response {
        var command = try Self.command(call)
        command.model = try await Self.compiled(command.model, call)
        if call.access != nil, command.definitionKey == nil, !command.isDryRun {
            let instance = try await call.seeingAll.existingRow(.processInstance, command.key)
            try await call.checkQuota(of: instance.text("tenantId", of: .processInstance), startsInstance: false)
        }
        let warning = try await Self.camunda7Warning(of: command, call)
        let answer = try await call.submit(Command(command))
        if case .made(let key, _) = answer { return try await Self.repetition(of: key, warning, call) }
        guard let report = answer.as(ChangeReport.self) else { throw Call.unexpectedAnswer(ChangeModel.name) }
        if let key = report.changeKey { call.note?.set(related: key.description) }
        guard let refusal = report.refusal, !command.isDryRun else {
            return try Self.response(report.json, adding: warning)
        }
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("type", "about:blank")
        writer.member("title", "INVALID_STATE")
        writer.member("status", 409)
        writer.member("detail", refusal)
        writer.member("instance", "/thalweg/v1/process-instances/\(command.key)/changes")
        writer.member("violations", try JSONParser.parse(report.json).objectValue?["violations"] ?? .null)
        writer.endObject()
        var response = Response.bytes(writer.bytes, contentType: "application/problem+json")
        response.status = 409
        return response
    }

    /// Edits are judged by the model before them: a new task's extensions would make it look converted.
    ///
    /// Only a caller whose command is accepted may see the result.
    private static func camunda7Warning(of command: ChangeModel, _ call: Call) async throws -> JSONValue? {
        guard command.definitionKey == nil else { return nil }
        let view = View.processInstance
        let key = command.key
        guard let instance = try await call.seeingAll.queries({ try await $0.row(view, key: key, consistency: $1) })
        else { return nil }
        var model = command.model
        if model.isEmpty {
            let definition = Key(instance.integer("processDefinitionKey", of: view) ?? 0)
            model = try await call.seeingAll.queries { try await $0.definitionXML(definition, consistency: $1) } ?? []
        }
        guard let message = await Self.camunda7Warning(about: model) else { return nil }
        let processID = instance.text("processDefinitionId", of: view)
        return InstanceChangeFinding(rule: "CAMUNDA_7", elementID: processID, message: message).json
    }

    /// A large file must not hold up the other connections of this thread.
    static func camunda7Warning(about model: [UInt8]) async -> String? {
        await Task.detached { BPMNParser.camunda7Warning(about: model) }.value
    }

    private static func response(_ report: [UInt8], adding warning: JSONValue?) throws -> Response {
        guard let warning, var object = try JSONParser.parse(report).objectValue else {
            return .bytes(report, contentType: "application/json")
        }
        object.set("warnings", .array((object["warnings"]?.arrayValue ?? []) + [warning]))
        return .json(.object(object))
    }

    /// The BPMN model of a bundle. XML stays as it is.
    private static func compiled(_ model: [UInt8], _ call: Call) async throws -> [UInt8] {
        let start = model.first { $0 > UInt8(ascii: " ") && $0 < 0x80 }
        guard let start, start != UInt8(ascii: "<") else { return model }
        let files = [DeploymentResource(name: "model.bundle.yaml", content: model)]
        return try await BundleRoutes.prepare(files, call).0[0].content
    }

    /// Responds to a retried request from the record of the change.
    private static func repetition(of key: Key, _ warning: JSONValue?, _ call: Call) async throws -> Response {
        let view = View.instanceChange
        let row = try await call.seeingAll.existingRow(view, key)
        let details = try JSONParser.parse(Array(row.text("details", of: view).utf8)).objectValue
        return .object { writer in
            writer.member("dryRun", false)
            writer.member("consistent", true)
            for name in ["changeKey", "processInstanceKey", "sourceProcessDefinitionKey", "targetProcessDefinitionKey"]
            {
                writer.keyMember(name, Key(row.integer(name, of: view) ?? 0))
            }
            for name in ["revision", "model"] { writer.nullMember(name) }
            let warnings = (details?["warnings"]?.arrayValue ?? []) + (warning.map { [$0] } ?? [])
            writer.member("warnings", JSONValue.array(warnings))
            let lists = ["added", "removed", "changed", "violations", "activated", "terminated"]
            for name in lists + ["calledProcessInstanceKeys"] {
                writer.member(name, details?[name] ?? JSONValue.array([]))
            }
        }
    }

    private static func command(_ call: Call) throws -> ChangeModel {
        let body = try call.object()
        var command = ChangeModel(try call.key("processInstanceKey"))
        command.isDryRun = try call.isDryRun()
        command.reason = try call.reason(in: body)
        guard command.isDryRun || !command.reason.allSatisfy(\.isWhitespace) else {
            throw Problem.invalid("A change needs a 'reason'. Say why the instance is changed")
        }
        let request = try InstanceChangeRequest(request: body)
        command.model = Array((request.model ?? "").utf8)
        command.definitionKey = request.definitionKey.flatMap { Int64($0) }.map { Key($0) }
        command.edits = try (request.edits ?? []).map(Self.edit)
        guard [!command.model.isEmpty, !command.edits.isEmpty, command.definitionKey != nil].count(where: { $0 }) == 1
        else { throw Problem.invalid("Give exactly one of 'model', 'edits' and 'targetProcessDefinitionKey'") }
        command.options.mappings += request.mappings.map { MappingInstruction($0.source, to: $0.target) }
        command.options.dropped = request.dropped
        command.options.allowsPast = request.allowsPast
        command.options.accepted = try call.accepted(in: body)
        command.includesCalled = request.includesCalled
        guard !command.includesCalled || !command.model.isEmpty else {
            throw Problem.invalid("'includeCalled' needs a 'model' that has the called processes too")
        }
        command.revision = request.revision
        return command
    }

    private static func edit(_ requested: RequestedEdit) throws -> ModelEdit {
        let operation = requested.operation
        var edit = ModelEdit()
        (edit.operation, edit.elementID) = (operation, requested.elementID)
        (edit.after, edit.name) = (requested.after, requested.name)
        (edit.jobType, edit.calledProcess) = (requested.jobType, requested.calledProcess)
        (edit.service, edit.rule) = (requested.service, requested.rule)
        guard edit.rule == nil || edit.service != nil else { throw Problem.invalid("A 'rule' needs a 'service'") }
        edit.isUserTask = requested.isUserTask ?? false
        guard (edit.after != nil) == (operation == .insert) else {
            throw Problem.invalid("An INSERT needs 'after', and no other operation takes it")
        }
        let kinds = [edit.jobType != nil, edit.isUserTask, edit.calledProcess != nil, edit.service != nil].count { $0 }
        guard operation != .remove || kinds == 0 && edit.name == nil else {
            throw Problem.invalid("A REMOVE takes nothing but 'elementId'")
        }
        guard kinds <= 1, operation != .replace || kinds == 1 else {
            throw Problem.invalid(
                "Say what \(Problem.quoted(edit.elementID)) is with one of 'jobType', 'userTask', 'calledProcess' and "
                    + "'service'"
            )
        }
        return edit
    }
}
