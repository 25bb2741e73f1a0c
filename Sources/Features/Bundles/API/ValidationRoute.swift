import BPMNModel
import BPMNParsing
import Basics
import BuiltInJobs
import Bundles
import HTTPAPI
import JSON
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
        takes: ["name": .name, "content": .text],
        gives: [
            "findings": [["line column": .integer, "elementId": .text.orNull, "rule message advice": .text]],
            "warnings": [.text], "model": .text.orNull,
        ],
        note: "`name` ends in `.bundle.yaml` or `.bpmn`. `model` is the BPMN that a valid bundle compiles to",
        handler: validate
    )

    @Sendable
    private static func validate(_ call: Call) async throws -> Response {
        let body = try call.object()
        let name = try body.requiredString("name")
        guard BundleFile.isNamed(name) || name.lowercased().hasSuffix(".bpmn") else {
            throw Problem.invalid("The name \(Problem.quoted(name)) must end in .bundle.yaml or .bpmn")
        }
        let content = Array(try (body.string("content") ?? body.requiredString("content")).utf8)
        let resource = DeploymentResource(name: name, content: content)
        let plugins = try await BundleRoutes.plugins(for: [resource], call)
        return .json(try await BundleRoutes.inTurn { Self.report(on: resource, plugins) })
    }

    private static func report(on resource: DeploymentResource, _ plugins: [PluginManifest]) -> JSONValue {
        let (name, content) = (resource.name, resource.content)
        var findings: [ValidationFinding] = []
        var warnings: [String] = []
        var model = JSONValue.null
        do {
            if BundleFile.isNamed(name) {
                let bundle = try CompiledBundle.compile(
                    content,
                    fileName: name,
                    jobs: BuiltInJobs.declarations,
                    plugins: plugins
                )
                (warnings, model) = (bundle.warnings, .string(String(decoding: bundle.model, as: UTF8.self)))
            } else {
                warnings = try BPMNParser.parse(content, resourceName: name).warnings
                // These come as text, without the position that a finding has.
                if let tasks = BundleRoutes.tasks(in: resource, plugins) { warnings += tasks.errors + tasks.warnings }
            }
            warnings += ExpressionReview([(name, content)]).warnings
        } catch {
            findings = error.findings
        }
        return JSONValue(members: [
            "findings": .array(findings.map(Self.json)), "warnings": .array(warnings.map { .string($0) }),
            "model": model,
        ])
    }

    private static func json(_ finding: ValidationFinding) -> JSONValue {
        JSONValue(members: [
            "line": .int(Int64(finding.line)), "column": .int(Int64(finding.column)),
            "elementId": finding.elementID.map { .string($0) } ?? .null, "rule": .string(finding.rule.rawValue),
            "message": .string(finding.message), "advice": .string(finding.advice),
        ])
    }
}
