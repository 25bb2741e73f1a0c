package import CommandParsing
import Glibc
package import HTTPAPI
import PluginHost
import ProcessKit
package import System

/// Where this node looks for plug-ins, and whose signatures it requires.
package struct PluginOptions: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp(
            "A folder to watch. Each folder or zip file in it is installed as a plug-in, but not enabled.",
            valueName: "folder"
        ),
        completion: .directory
    )
    var plugins: String?

    @Option(
        help: ArgumentHelp(
            "A public Ed25519 key in PEM; repeatable. Only plug-ins signed with one of them are accepted.",
            valueName: "file"
        ),
        completion: .file()
    )
    var pluginPublisher: [String] = []

    package var hasFolder: Bool { self.plugins != nil }

    package init() {}

    package func validate() throws {
        _ = try self.services()
        guard let plugins, access(plugins + "/.", R_OK) != 0 else { return }
        throw ValidationError("The --plugins folder '\(plugins)' does not exist or cannot be read. Create it first.")
    }

    /// A publisher is named after its file.
    package func services() throws -> PluginServices {
        let publishers = try self.pluginPublisher.map { path -> Publisher in
            do {
                let name = (path.split(separator: "/").last ?? "").prefix { $0 != "." }
                let key = String(decoding: try Files.read(path, limit: 64 << 10), as: UTF8.self)
                return try Publisher(name: String(name), keyPEM: key)
            } catch {
                throw ValidationError("Cannot use the --plugin-publisher '\(path)'. \(error)")
            }
        }
        return PluginServices(publishers: publishers)
    }

    /// The service that watches the folder, if there is one.
    package func watcher(backend: Backend, logger: Logger) -> (any Service)? {
        self.plugins.map { PluginFolder(path: $0, backend: backend, logger: logger) }
    }
}

extension PluginsFeature {
    package var options: [OptionSection] { [OptionSection("Plug-ins", PluginOptions.self)] }
}
