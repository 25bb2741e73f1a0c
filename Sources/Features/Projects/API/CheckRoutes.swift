import Basics
import Gateway
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// A reason against a deployment or a deletion.
struct Objection {
    let kind: Breakage
    let message: String
    /// A connection that does not allow a process. A project may be about to save it.
    var connection: (name: String, processID: String)?
}

/// Tell what a deployment or a deletion would break. Camunda's routes do not ask, because its clients expect no such
/// refusal.
enum CheckRoutes {
    private static let note = "Lists the [running work that it would break](projects.md#protecting-running-work)"

    static func routes(compile: @escaping DeploymentCompiler) -> [Route] {
        [
            Route(
                .POST,
                "/thalweg/v1/deployments/check",
                "Check a deployment without making it",
                needs: .oneOf([.deploy]),
                audit: .resource.readOnly,
                body: .multipart,
                takes: ["resources": [.file], "tenantId?": .tenant, "retire?": [.name]],
                gives: ObjectionList.shape,
                note: note
            ) { call in
                let (written, tenantID, retiring) = try DeploymentRoutes.parts(of: call)
                try call.authorize { access in
                    try access.require(.deploy)
                    try access.require(tenant: tenantID)
                }
                let files = try await compile(written, call).resources
                let arriving = await Task.detached { files.flatMap { ArrivingProcess.all(in: $0) } }.value
                let processes = try await DeployedProcesses(call, tenantID: tenantID)
                return response(try await ProcessChange(processes, arriving: arriving, leaving: retiring).objections())
            },
            Route(
                .POST,
                "/thalweg/v1/resources/{resourceKey}/deletion/check",
                "Check the deletion of a resource without making it",
                needs: .oneOf([.deleteProcess, .deleteResource, .deleteDecisions, .deleteForm]),
                audit: .resource.readOnly,
                gives: ObjectionList.shape,
                note: note
            ) { response(try await objections(toDeleting: try $0.key("resourceKey"), $0)) },
        ]
    }

    private static func response(_ objections: [Objection]) -> Response {
        let listed = objections.map { objection in
            var item = ListedObjection()
            (item.name, item.message) = (objection.kind.rawValue, objection.message)
            (item.connection, item.processID) = (objection.connection?.name, objection.connection?.processID)
            return item
        }
        return .message(ObjectionList(listed))
    }

    private static func objections(toDeleting key: Key, _ call: Call) async throws -> [Objection] {
        func own(_ view: View) async throws -> ViewRow? {
            let row = try await call.seeingAll.queries { try await $0.row(view, key: key, consistency: $1) }
            return row.flatMap { call.access?.belongs(to: $0.text("tenantId", of: view)) ?? true ? $0 : nil }
        }
        if let row = try await own(.processDefinition) {
            let version = DeployedVersion(definition: row)
            try call.authorize { try $0.require(.deleteProcess, on: version.id) }
            let processes = try await DeployedProcesses(call, tenantID: row.text("tenantId", of: .processDefinition))
            guard processes.versions[version.id]?.contains(where: { $0.key == key }) == true else { return [] }
            var callers = RunningCallers(processes)
            return try await callers.objections(toDeleting: [version])
                + (ProcessChange(processes, deleting: version)?.objections() ?? [])
        }
        guard let row = try await own(.resourceVersion) else {
            throw Problem.notFound("No process definition or resource with key \(key) is deployed")
        }
        let file = DeployedVersion(file: row)
        if case .file(let kind) = file.kind { try call.authorize { try $0.require(.deletion(of: kind), on: file.id) } }
        guard !file.isDeleted else { return [] }
        let processes = try await DeployedProcesses(call, tenantID: row.text("tenantId", of: .resourceVersion))
        var callers = RunningCallers(processes)
        guard file.kind == .file(.decisionRequirements) else { return try await callers.objections(toDeleting: [file]) }
        let decisions = try await processes.files(
            .decision,
            where: [
                View.resourceVersion.equals("deploymentKey", .key(file.deploymentKey)),
                View.resourceVersion.equals("resourceName", .text(file.fileName)),
            ]
        )
        return try await callers.objections(toDeleting: decisions)
    }
}
