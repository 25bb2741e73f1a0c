import Authentication
import Gateway
package import HTTPAPI
package import JobSchema
import Objects
package import ObjectsFeature
package import PluginHost
package import Plugins
import StateMachine
import Synchronization

/// A package that is enabled.
package struct InstalledPlugin: Sendable {
    package let manifest: PluginManifest
    package let digest: String
}

/// What is derived from packages, by digest. A digest's content never changes.
private final class PluginCache: Sendable {
    /// Of all packages together, beside the one that was read last.
    static let byteLimit = 32 << 20

    let manifests = Mutex<[String: PluginManifest]>([:])
    let packages = Mutex<[String: PluginPackage]>([:])
}

/// The installed plug-ins. None of these checks a permission.
extension Call {
    /// One package is unpacked at a time, which bounds memory, and away from the threads of connections.
    private static let packageLane = SlowWorkQueue("plugins", limit: 16)

    private var cache: PluginCache { self.backend.shared { PluginCache() } }

    package static func inPackageLane<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws
        -> Value
    {
        guard let result = await Self.packageLane.run({ Result { try work() } }) else {
            throw Problem(status: 503, title: "RESOURCE_EXHAUSTED", detail: "Too many plug-ins wait to be read. Retry")
        }
        do { return try result.get() } catch let error as PluginError { throw Problem.invalid(error.description) }
    }

    /// By id, the last installed first.
    package func pluginRows(where field: String? = nil, is value: String = "") async throws -> [PluginRecord] {
        let filter = SearchFilter.all(field.map { [View.plugin.equals($0, .text(value))] } ?? [])
        let request = SearchRequest(view: .plugin, filter: filter, limit: InstallPlugin.packageLimit)
        return try await self.seeingAll.page(request).rows.map(PluginRecord.init).sorted {
            ($0.pluginID, $1.installedAt, $1.key) < ($1.pluginID, $0.installedAt, $0.key)
        }
    }

    package func enabledPlugins() async throws -> [InstalledPlugin] {
        let known = self.cache.manifests.withLock { $0 }
        let rows = try await self.pluginRows(where: "standing", is: PluginRecord.Standing.enabled.rawValue)
        let plugins = rows.compactMap { row in
            (known[row.digest] ?? (try? PluginManifest(Array(row.manifest.utf8)))).map {
                InstalledPlugin(manifest: $0, digest: row.digest)
            }
        }
        self.cache.manifests.withLock { $0 = Dictionary(plugins.map { ($0.digest, $0.manifest) }) { $1 } }
        return plugins
    }

    /// The enabled plug-in that has a connection type like `acme.api`, and that type.
    package func plugin(withConnectionType type: String) async throws -> (InstalledPlugin, PluginManifest.Part) {
        for plugin in try await self.enabledPlugins() {
            if let part = plugin.manifest.connectionTypes.first(where: { $0.fullName == type }) {
                return (plugin, part)
            }
        }
        throw Problem.invalid(
            "No enabled plug-in has the connection type \(Problem.quoted(type)). List them with 'thalweg plugins'"
        )
    }

    // MARK: Packages

    private static func objectName(_ id: String, _ digest: String) -> ObjectName {
        ObjectName("\(id)-\(digest).zip", in: SystemCollections.pluginPackages, tenantID: defaultTenantID)
    }

    package func packageObject(_ id: String, digest: String) async throws -> FoundObject {
        do {
            return try await self.unchecked.object(Self.objectName(id, digest))
        } catch let problem as Problem where problem.status == 404 {
            throw Problem.notFound("The stored package of '\(id)' was deleted. Install the plug-in again")
        }
    }

    /// The stored zip file, which has not been checked against the digest.
    package func packageBytes(_ id: String, digest: String) async throws -> [UInt8] {
        let object = try await self.packageObject(id, digest: digest)
        if let bytes = object.inlineBytes { return bytes }
        var bytes: [UInt8] = []
        for chunk in try await self.chunks(of: object) where bytes.count <= PluginPackage.byteLimit {
            try await Problem.ofBlobs { try await self.blobs.read(chunk) }.withBytes { bytes += $0 }
        }
        return bytes
    }

    package func package(of plugin: InstalledPlugin) async throws -> PluginPackage {
        if let known = self.cache.packages.withLock({ $0[plugin.digest] }) { return known }
        let zip = try await self.packageBytes(plugin.manifest.id, digest: plugin.digest)
        let read = try await Self.inPackageLane { try PluginPackage(zip: zip, digest: plugin.digest) }
        self.cache.packages.withLock { packages in
            let bytes = packages.values.reduce(0) { $1.files.values.reduce($0) { $0 + $1.count } }
            if bytes > PluginCache.byteLimit { packages = [:] }
            packages[plugin.digest] = read
        }
        return read
    }

    package func storePackage(_ zip: [UInt8], _ id: String, digest: String) async throws {
        let intake = try ObjectIntake(
            self.unchecked,
            tenantID: defaultTenantID,
            announced: Int64(zip.count),
            isStreamed: true
        )
        var command = try await intake.read(BytesSource(zip), contentType: "application/zip", isStrict: false)
        command.draft.name = Self.objectName(id, digest)
        _ = try await intake.commit(command)
    }

    package func deletePackage(_ id: String, digest: String) async throws {
        _ = try await self.submitAsNode(DeleteObject(Self.objectName(id, digest)))
    }

    /// A caller who may install or run a plug-in needs no permission on its object.
    private var unchecked: Call {
        var call = self
        call.caller = nil
        return call
    }
}
