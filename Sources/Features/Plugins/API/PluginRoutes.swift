import Basics
import Gateway
import HTTPAPI
import JSON
import JobSchema
import ObjectsFeature
import PluginHost
import Plugins
import StateMachine

/// Installing and enabling plug-ins (`docs/guides/plugins.md`).
enum PluginRoutes {
    private static let path = "/thalweg/v1/plugins"
    private static let keeper = RouteNeed.cluster(.updateSystem)

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "List the packages of plug-ins, with their state on each runner",
            needs: .login,
            gives: CountedList<ListedPlugin>.shape,
            note: "`reason` and `runners` need `READ` or `UPDATE` on `SYSTEM`"
        ) { call in
            let listing = try await PluginListing(call)
            return .message(CountedList(try await call.pluginRows().map(listing.item)))
        },
        Route(
            .POST,
            path,
            "Install a plug-in from a zip file",
            needs: keeper,
            audit: .cluster.action("CREATE"),
            body: .stream,
            takes: .file,
            gives: ListedPlugin.shape,
            note: "It runs only after it is enabled",
            handler: install
        ),
        Route(
            .POST,
            path + "/{id}/enable",
            "Enable one package of a plug-in, and grant what it needs",
            needs: keeper,
            takes: PluginChoice.shape,
            gives: ListedPlugin.shape,
            note: "By default the one that was installed last",
            handler: enable
        ),
        Route(.POST, path + "/{id}/disable", "Disable a plug-in", needs: keeper, body: .ignored) {
            try await $0.perform(Command(SwitchPlugin(id($0), to: nil)))
        },
        Route(.DELETE, path + "/{id}", "Remove a plug-in, or one version", needs: keeper, query: ["version?": .name]) {
            let (call, id) = ($0, id($0))
            let command = Command(RemovePlugin(id, version: call.queryText("version")))
            return try await call.deletingUnusedPackages(of: id) { try await call.perform(command) }
        }.withStrictQuery,
        Route(
            .GET,
            path + "/{id}/package",
            "Get the zip file of a package",
            needs: .oneOf([.work, .updateSystem]),
            query: ["digest?": .name],
            answers: [.other("application/zip")],
            note: "For runners, which check it against its digest"
        ) { call in
            let row = try await chosen(call, version: nil, digest: call.queryText("digest"))
            return try await call.content(of: call.packageObject(row.pluginID, digest: row.digest))
        },
        PluginPollRoute.route,
    ]

    /// The name of a rejected package may have any characters.
    private static func id(_ call: Call) -> String { PercentEncoding.decode(call.parameter.utf8) }

    private static func chosen(_ call: Call, version: String?, digest: String?) async throws -> PluginRecord {
        let rows = try await call.pluginRows(where: "pluginId", is: id(call))
        let matching = rows.filter { $0.version == version ?? $0.version && $0.digest == digest ?? $0.digest }
        if let row = matching.first(where: { $0.standing != .rejected }) { return row }
        if let reason = matching.first?.reason { throw Problem.invalid("The package was rejected: \(reason)") }
        let name = Problem.quoted(id(call)) + (rows.isEmpty ? "" : " in that version")
        throw Problem.notFound("The plug-in \(name) is not installed. List them with 'thalweg plugins'")
    }

    @Sendable
    private static func install(_ call: Call) async throws -> Response {
        let limit = PluginPackage.byteLimit
        guard call.request.header("Content-Length").flatMap({ Int($0) }) ?? 0 <= limit else {
            throw Problem.tooLarge(limit: limit)
        }
        let wait = try call.beginWait()
        defer { withExtendedLifetime(wait) {} }
        var zip: [UInt8] = []
        try await BodyReader(call.request).fill(&zip, to: limit + 1)
        guard zip.count <= limit else { throw Problem.tooLarge(limit: limit) }
        let draft = try await call.checkPackage { [zip] in try PluginPackage(zip: zip) }
        call.note?.set(entity: draft.pluginID)
        try await call.install(draft, zip: zip)
        let stored = try await call.pluginRows(where: "digest", is: draft.digest).first
        return .message(try await PluginListing(call).item(stored ?? draft))
    }

    @Sendable
    private static func enable(_ call: Call) async throws -> Response {
        let body = try call.message(PluginChoice.self, isRequired: false)
        var row = try await chosen(call, version: body.version, digest: body.digest)
        // Again, because the object or the publishers may have changed since it was installed.
        let zip = try await call.packageBytes(row.pluginID, digest: row.digest)
        _ = try await call.checkPackage { [digest = row.digest] in try PluginPackage(zip: zip, digest: digest) }
        _ = try await call.submit(Command(SwitchPlugin(row.pluginID, to: row.digest)))
        (row.standing, row.reason) = (.enabled, nil)
        return .message(try await PluginListing(call).item(row))
    }
}

/// What the routes share with the plug-in folder.
extension Call {
    /// Reads a package and checks its signature.
    ///
    /// - Returns: the row that it would get.
    func checkPackage(_ read: @escaping @Sendable () throws -> PluginPackage) async throws -> PluginRecord {
        let publishers = self.services[PluginServices.self]?.publishers ?? []
        return try await Self.inPackageLane {
            let content = try read()
            var row = PluginRecord.blank
            (row.pluginID, row.version, row.digest) = (content.manifest.id, content.manifest.version, content.digest)
            row.manifest = String(decoding: JSONValue.object(content.manifest.json).serialized(), as: UTF8.self)
            row.publisher = try content.publisher(among: publishers)
            return row
        }
    }

    /// The files first, so that no row ever lacks them.
    func install(_ row: PluginRecord, zip: [UInt8]) async throws {
        try await self.storePackage(zip, row.pluginID, digest: row.digest)
        _ = try await self.deletingUnusedPackages(of: row.pluginID) {
            try await self.submitFurther(Command(InstallPlugin(row)))
        }
    }

    /// Deletes the files of the packages that a change removes. If that fails, they only take up space.
    fileprivate func deletingUnusedPackages<Value>(of id: String, after change: () async throws -> Value) async throws
        -> Value
    {
        let before = try await self.pluginRows(where: "pluginId", is: id).map(\.digest)
        let result = try await change()
        let kept = (try? await self.pluginRows(where: "pluginId", is: id).map(\.digest)) ?? before
        for digest in before where !kept.contains(digest) { try? await self.deletePackage(id, digest: digest) }
        return result
    }
}
