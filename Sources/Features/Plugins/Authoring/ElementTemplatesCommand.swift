import BuiltInJobs
import CommandLineClient
package import CommandParsing
import JSON
import JobSchema
import PluginHost

package struct ElementTemplatesCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "templates",
        abstract: "Print Camunda Modeler element templates for built-in and plug-in jobs.",
        discussion: """
            Without arguments, it prints those of the built-in jobs and of the cluster's enabled plug-ins.

            Examples:
              thalweg plugins templates > .camunda/element-templates/thalweg-jobs.json
              thalweg plugins templates acme --built-in
            """
    )

    @Argument(help: "Folders, zip files or shipped plug-ins to use instead of a cluster.", completion: .file())
    var paths: [String] = []

    @Flag(name: .customLong("built-in"), help: "Include the built-in jobs, and ask no cluster.")
    var isBuiltIn = false

    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        let builtIn = BuiltInJobs.declarations.map { ElementTemplate($0) }
        guard self.paths.isEmpty, !self.isBuiltIn else {
            return try ClientCommands.readingFiles(isJSON: self.common.isJSON) {
                let manifests = try self.paths.map { JSONValue.object(try PluginKit.load($0).manifest.json) }
                try Self.print((self.isBuiltIn ? builtIn : []) + manifests.flatMap(ElementTemplate.all))
            }
        }
        try await self.common.perform { session in
            var request = APIRequest(.get, "plugins", root: APIRequest.ownRoot, about: "the plug-ins")
            request.isForAllTenants = true
            let items = try await session.connection.send(request).items(as: ListedPlugin.self)
            let manifests = items.filter(\.isEnabled).compactMap(\.manifest)
            try Self.print(builtIn + manifests.flatMap(ElementTemplate.all))
        }
    }

    private static func print(_ templates: [ElementTemplate]) throws {
        try Console.line(String(decoding: JSONValue.array(templates.map(\.json)).serializedPretty(), as: UTF8.self))
    }
}
