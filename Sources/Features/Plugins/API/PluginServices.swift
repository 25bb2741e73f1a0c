import JobSchema
import PluginHost
import Synchronization

/// What the routes for plug-ins need of a server.
package final class PluginServices: Sendable {
    let publishers: [Publisher]
    private let types = Mutex<[String]>([])

    init(publishers: [Publisher]) { self.publishers = publishers }

    /// The job types of all plug-ins that this node has announced to a runner. They stay, so that a runner can still
    /// report the jobs of a plug-in that was disabled meanwhile.
    package var jobTypes: [String] { self.types.withLock { $0 } }

    func note(_ plugins: [InstalledPlugin]) {
        self.types.withLock { types in
            types += Set(plugins.flatMap(\.manifest.jobTypes)).subtracting(types).sorted()
        }
    }
}
