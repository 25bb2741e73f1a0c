import Authentication
import BPMNModel
import BPMNParsing
import Basics
import BuiltInJobs
import Bundles
import Gateway
import HTTPAPI
import JSON
import JobSchema
import ProcessEngine
import ProcessesFeature
import StateMachine

/// Runs a bundle or a drawn model without deploying it, and without effects (`docs/guides/dry-runs.md`).
enum DryRunRoutes {
    /// A report adds up so many executions of steps.
    private static let previewLimit = 10_000
    private static let pageSize = 200

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/dry-runs",
            "Start a dry run of a bundle or a BPMN model",
            needs: .oneOf([.deploy]),
            audit: .processInstance.action("CREATE"),
            takes: DryRunRequest.shape,
            gives: InstanceStartResult.shape,
            note: "`name` ends in `.bundle.yaml` or `.bpmn`. It deploys nothing, and changes nothing outside the run",
            handler: start
        ),
        Route(
            .GET,
            "/thalweg/v1/dry-runs/{processInstanceKey}",
            "Get the report of a dry run",
            needs: .oneOf([.deploy]),
            audit: .processInstance,
            gives: ShownDryRun.shape,
            note: "`steps` is empty until the run has ended",
            handler: report
        ),
    ]

    @Sendable
    private static func start(_ call: Call) async throws -> Response {
        let body = try call.message(DryRunRequest.self)
        let name = body.name
        guard BundleFile.isNamed(name) || name.lowercased().hasSuffix(".bpmn") else {
            throw Problem.invalid("The name \(Problem.quoted(name)) must end in .bundle.yaml or .bpmn")
        }
        let file = DeploymentResource(name: name, content: Array(body.content.utf8))
        let tenantID = body.tenantID ?? defaultTenantID
        try await call.checkQuota(of: tenantID, startsInstance: true)
        let plugins = try await BundleRoutes.plugins(for: [file], call)
        let given = Set(body.variables?.entries.map(\.name) ?? [])
        let model = try await BundleRoutes.inTurn {
            Result { try BundleFile.isNamed(name) ? Self.compile(file, plugins) : Self.rewrite(file, given: given) }
        }.get()
        let command = Command.StartDryRun(model, variables: body.variables ?? VariableDocument(), tenantID: tenantID)
        guard let run = try await call.submit(Command(command)).createdInstance else {
            throw Call.unexpectedAnswer(Command.StartDryRun.name)
        }
        call.note?.set(created: run.processInstanceKey, tenantID: tenantID)
        return .message(InstanceStartResult(key: run.processInstanceKey.description))
    }

    /// What a deployment would refuse is refused here too.
    private static func compile(_ file: DeploymentResource, _ plugins: [PluginManifest]) throws(Problem)
        -> DeploymentResource
    {
        let jobs = BuiltInJobs.declarations
        do {
            _ = try CompiledBundle.compile(file.content, fileName: file.name, jobs: jobs, plugins: plugins)
            let model = try CompiledBundle.dryRunModel(of: file.content, fileName: file.name, jobs: jobs)
            return DeploymentResource(name: file.name, content: model)
        } catch {
            throw .invalid(error.description)
        }
    }

    private static func rewrite(_ file: DeploymentResource, given: Set<String>) throws(Problem) -> DeploymentResource {
        let model: [UInt8]?
        do {
            model = try DrawnDryRun.model(
                of: file.content,
                fileName: file.name,
                jobs: BuiltInJobs.declarations,
                given: given
            )
        } catch {
            throw .invalid(error.description)
        }
        guard let model else {
            throw .invalid(
                "\(Problem.quoted(file.name)) has no process that can be run without effects. Use a test server"
            )
        }
        return DeploymentResource(name: file.name, content: model)
    }

    /// Whoever may deploy in the tenant may read it, without the permission to read instances.
    @Sendable
    private static func report(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        let all = call.seeingAll
        let view = View.processInstance
        guard let run = try await all.queries({ try await $0.row(view, key: key, consistency: $1) }),
            run.text("processDefinitionVersionTag", of: view) == DefinitionRecord.dryRunTag,
            run.integer("processDefinitionVersion", of: view) ?? 0 < 0,
            call.access?.belongs(to: run.text("tenantId", of: view)) != false
        else { throw Problem.notFound("There is no dry run with key \(key)") }
        var report = DryRunReport()
        var shown = ShownDryRun(key: key.description, state: "RUNNING")
        if run.integer("endDate", of: view) != nil {
            shown.isTruncated = try await addPreviews(of: key, to: &report, all)
            try await addFaults(of: key, to: &report, all)
            shown.outputs = try await variable("outputs", of: key, all) ?? .null
            shown.state = report.ending ?? (run.text("state", of: view) == "COMPLETED" ? "COMPLETED" : "CANCELED")
            shown.steps = report.steps
        } else {
            shown.latestJob = try await latestJob(of: key, all)
        }
        return .message(shown)
    }

    private static func search(_ view: View, of run: Key, _ filters: SearchFilter...) -> SearchRequest {
        SearchRequest(
            view: view,
            filter: .all([view.equals("processInstanceKey", .key(run))] + filters),
            limit: pageSize
        )
    }

    private static func value(of variable: ViewRow) -> JSONValue {
        (try? JSONParser.parse(Array(variable.text("value", of: .variable).utf8))) ?? .null
    }

    private static func variable(_ name: String, of run: Key, _ call: Call) async throws -> JSONValue? {
        let view = View.variable
        let request = search(view, of: run, view.equals("name", .text(name)), view.equals("scopeKey", .key(run)))
        return try await call.page(request).rows.first.map(value)
    }

    private static func latestJob(of run: Key, _ call: Call) async throws -> ShownDryRunJob? {
        var request = search(.job, of: run)
        request.sort = [SearchSort(field: View.job.position("jobKey"), isDescending: true)]
        request.limit = 1
        return try await call.page(request).rows.first.map {
            ShownDryRunJob(elementID: $0.text("elementId", of: .job), hasRunner: !$0.text("worker", of: .job).isEmpty)
        }
    }

    /// - Returns: whether there are more than a report takes.
    private static func addPreviews(of run: Key, to report: inout DryRunReport, _ call: Call) async throws -> Bool {
        let elements = View.elementInstance
        var request = search(.variable, of: run, View.variable.equals("name", .text(DryRunReport.variable)))
        for _ in 0..<previewLimit / pageSize {
            let rows = try await call.page(request).rows
            guard let last = rows.last else { return false }
            let scopes = rows.map { $0.values[View.variable.position("scopeKey")] }
            let owners = search(elements, of: run, .compare(field: 0, .in, values: scopes))
            let ids = try await call.page(owners).rows.map { ($0.values[0], $0.text("elementId", of: elements)) }
            let idsByKey = Dictionary(ids) { first, _ in first }
            for (row, scope) in zip(rows, scopes) { report.add(value(of: row), at: idsByKey[scope] ?? "") }
            guard rows.count == pageSize else { return false }
            request.position = .after([last.values[0]])
        }
        return try await !call.page(request).rows.isEmpty
    }

    private static func addFaults(of run: Key, to report: inout DryRunReport, _ call: Call) async throws {
        for row in try await call.page(search(.incident, of: run)).rows {
            report.end(at: row.text("elementId", of: .incident), with: row.text("errorMessage", of: .incident))
        }
        if let failure = try await variable("_failure", of: run, call)?.objectValue {
            let parts = ["code", "message"].compactMap { failure[$0]?.stringValue }.filter { !$0.isEmpty }
            report.end(at: failure["step"]?.stringValue ?? "", with: parts.joined(separator: ": "))
        }
    }
}
