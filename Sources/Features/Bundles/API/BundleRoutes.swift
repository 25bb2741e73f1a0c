import Authentication
import BPMNModel
import BPMNParsing
import Basics
import BuiltInJobs
import Bundles
import Gateway
package import HTTPAPI
import JobSchema
import PluginsFeature
package import ProcessEngine

package enum BundleRoutes {
    static let routes: [Route] = [
        // Editors fetch it without credentials.
        Route(
            .GET,
            "/thalweg/v1/bundles/schema.json",
            "Get the JSON Schema of bundles",
            needs: .open,
            answers: [.other("application/schema+json")]
        ) { _ in
            Response.bytes(schema, contentType: "application/schema+json")
        },
        Route(
            .GET,
            "/thalweg/v1/bundles/{processDefinitionKey}/source",
            "Get the file of a deployed bundle",
            needs: .login,
            answers: [.other("application/yaml")],
            note: "Needs permission to read its definition"
        ) { call in
            try Response.bytes(try await source(call), contentType: "application/yaml").answering(call)
        },
        Route(
            .GET,
            "/thalweg/v1/bundles/{processDefinitionKey}/inputs",
            "Get the inputs of a deployed bundle, as its file declares them",
            needs: .login,
            gives: ["inputs": .variables],
            note: "Needs permission to read its definition"
        ) { call in
            let source = try await source(call)
            return .json(try await inTurn { CompiledBundle.declaredInputs(in: source) })
        },
        ValidationRoute.route,
        RunAgainRoute.route,
    ]

    private static let schema = BundleSchema.text(jobs: BuiltInJobs.declarations)
    /// The maximum number of bundles whose findings are in one response.
    private static let refusalLimit = 10
    /// A large bundle compiles slowly, and must not block an event loop.
    private static let compiler = SlowWorkQueue("bundles", limit: 64)

    /// Compiles the files of a deployment, and finds their warnings.
    @Sendable
    package static func prepare(_ resources: [DeploymentResource], _ call: Call) async throws
        -> (resources: [DeploymentResource], warnings: [String])
    {
        let plugins = try await plugins(for: resources, call)
        let warnings = await warnings(of: resources, plugins: plugins)
        return (try await compiled(resources, plugins: plugins), warnings)
    }

    /// The enabled plug-ins, if one of the files may use any.
    static func plugins(for resources: [DeploymentResource], _ call: Call) async throws -> [PluginManifest] {
        let mayUse = resources.contains {
            BundleFile.isNamed($0.name)
                ? PluginTasks.mayOccur(inBundle: $0.content) : PluginTasks.mayOccur(inModel: $0.content)
        }
        return mayUse ? try await call.enabledPlugins().map(\.manifest) : []
    }

    /// The files of a deployment, with each bundle's model in its place. No group ever sees YAML
    /// (`docs/internals/runners.md`).
    private static func compiled(_ resources: [DeploymentResource], plugins: [PluginManifest]) async throws
        -> [DeploymentResource]
    {
        guard !plugins.isEmpty || resources.contains(where: { BundleFile.isNamed($0.name) }) else { return resources }
        return try await inTurn { Result { try compile(resources, plugins) } }.get()
    }

    /// Runs the work on the compiler's thread, off the event loops.
    static func inTurn<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async throws -> Value {
        guard let result = await compiler.run(work) else {
            let detail = "Too many bundles wait to be compiled; try again in a moment"
            throw Problem(status: 503, title: "RESOURCE_EXHAUSTED", detail: detail)
        }
        return result
    }

    /// The warnings of the models and bundles in a deployment. They are left out when too many files wait to be read.
    private static func warnings(of resources: [DeploymentResource], plugins: [PluginManifest]) async -> [String] {
        await compiler.run({
            resources.flatMap {
                CompiledBundle.warnings(
                    of: $0.content,
                    fileName: $0.name,
                    jobs: BuiltInJobs.declarations,
                    plugins: plugins
                )
                    + (tasks(in: $0, plugins)?.warnings ?? [])
            }
        }) ?? []
    }

    static func tasks(in resource: DeploymentResource, _ plugins: [PluginManifest]) -> PluginTasks? {
        guard !BundleFile.isNamed(resource.name), PluginTasks.mayOccur(inModel: resource.content) else { return nil }
        return PluginTasks(inModel: resource.content, fileName: resource.name, plugins: plugins)
    }

    private static func compile(_ resources: [DeploymentResource], _ plugins: [PluginManifest]) throws(Problem)
        -> [DeploymentResource]
    {
        var resources = resources
        var refusals = Array(resources.flatMap { tasks(in: $0, plugins)?.errors ?? [] }.prefix(Self.refusalLimit - 1))
        var bytes = 0
        for (place, resource) in resources.enumerated() where BundleFile.isNamed(resource.name) {
            do {
                resources[place].content = try CompiledBundle.compile(
                    resource.content,
                    fileName: resource.name,
                    jobs: BuiltInJobs.declarations,
                    plugins: plugins
                ).model
                bytes += resources[place].content.count
            } catch {
                refusals.append(error.description)
            }
            if bytes > CommandSize.deploymentBytes {
                throw .invalid(
                    "The bundles of this deployment compile to more than \(CommandSize.deploymentBytes) bytes. Deploy "
                        + "fewer files at once"
                )
            }
            if refusals.count == Self.refusalLimit { break }
        }
        guard refusals.isEmpty else { throw .invalid(refusals.joined(separator: "\n")) }
        return resources
    }

    private static func source(_ call: Call) async throws -> [UInt8] {
        let key = try call.key("processDefinitionKey")
        let model = try await call.read(ifVisible: .processDefinition, key) {
            try await $0.definitionXML(key, consistency: $1)
        }
        guard let source = model.flatMap(CompiledBundle.source) else {
            throw Problem.notFound("No bundle with key '\(key)' exists")
        }
        return source
    }
}
