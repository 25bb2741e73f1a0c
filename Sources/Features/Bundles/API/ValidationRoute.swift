import BPMNModel
import BPMNParsing
import Basics
import BuiltInJobs
import Bundles
import FEELChecking
import HTTPAPI
import JobSchema
import PluginsFeature
import ProcessEngine
import ProcessesFeature
import StateMachine

/// Checks a file as a deployment does, for editors that ask while the user types.
enum ValidationRoute {
    static let route = Route(
        .POST,
        "/thalweg/v1/validation",
        "Check a bundle or a BPMN model without deploying it",
        needs: .oneOf([.deploy]),
        audit: .resource.readOnly,
        takes: FileValidationRequest.shape,
        gives: FileValidationResult.shape,
        note: "`name` ends in `.bundle.yaml` or `.bpmn`. `model` is the BPMN that a valid bundle compiles to",
        handler: validate
    )

    @Sendable
    private static func validate(_ call: Call) async throws -> Response {
        let body = try call.message(FileValidationRequest.self)
        let name = body.name
        guard BundleFile.isNamed(name) || name.lowercased().hasSuffix(".bpmn") else {
            throw Problem.invalid("The name \(Problem.quoted(name)) must end in .bundle.yaml or .bpmn")
        }
        let resource = DeploymentResource(name: name, content: Array(body.content.utf8))
        let plugins = try await BundleRoutes.plugins(for: [resource], call)
        var report = try await BundleRoutes.inTurn { Self.report(on: resource, plugins) }
        // The request names no tenant.
        let tenantID = call.backend.gate?.hasTenants == true ? nil : defaultTenantID
        let model = report.model.map { Array($0.utf8) } ?? resource.content
        report.warnings += await call.taskWarnings(in: model, of: name, tenantID: tenantID)
        return .message(report)
    }

    private static func report(on resource: DeploymentResource, _ plugins: [PluginManifest]) -> FileValidationResult {
        let (name, content) = (resource.name, resource.content)
        var findings: [ValidationFinding] = []
        var warnings: [String] = []
        var model: String?
        var faults: [PlacedFinding] = []
        do {
            if BundleFile.isNamed(name) {
                let bundle = try CompiledBundle.compile(
                    content,
                    fileName: name,
                    jobs: BuiltInJobs.declarations,
                    plugins: plugins
                )
                (warnings, model) = (bundle.warnings, String(decoding: bundle.model, as: UTF8.self))
            } else {
                let parsed = try BPMNParser.parse(content, resourceName: name)
                (warnings, faults) = (parsed.warnings, ExpressionReview.faultsOfJobs(in: parsed.processes))
                // These come as text, without the position that a finding has.
                if let tasks = BundleRoutes.tasks(in: resource, plugins) { warnings += tasks.errors + tasks.warnings }
            }
            let told = Set(faults.map { $0.warning(in: name) })
            warnings += ExpressionReview([(name, content)]).warnings.filter { !told.contains($0) }
        } catch {
            findings = error.findings
        }
        let shown = findings.map(Self.shown) + faults.map(Self.shown)
        return FileValidationResult(findings: shown, warnings: warnings, model: model)
    }

    private static func shown(_ fault: PlacedFinding) -> FileValidationFinding {
        FileValidationFinding(
            line: 0,
            column: 0,
            elementID: fault.elementID,
            rule: fault.finding.code.rawValue,
            message: fault.finding.message,
            advice: fault.finding.advice
        )
    }

    private static func shown(_ finding: ValidationFinding) -> FileValidationFinding {
        FileValidationFinding(
            line: Int64(finding.line),
            column: Int64(finding.column),
            elementID: finding.elementID,
            rule: finding.rule.rawValue,
            message: finding.message,
            advice: finding.advice
        )
    }
}
