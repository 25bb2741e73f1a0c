import Gateway
package import HTTPAPI
import Objects
import ObjectsFeature
import Records
import StateMachine

extension Share {
    /// Whether `list` shows the files of a folder to the caller.
    package func showsFiles(of folder: ShareEntry) -> Bool { folder.object.map { allows(.readObject, at: $0) } ?? true }

    /// Lists a folder in batches, so that one of any size takes little memory. Objects whose names are no valid paths
    /// are left out.
    package func list(_ folder: ShareEntry, withProperties: Bool = false, _ take: ([ShareEntry]) async throws -> Void)
        async throws
    {
        guard let object = folder.object else { return try await take(collections()) }
        guard allows(.readObject, at: object) else {
            let names = Set(waysToGrants(from: object).compactMap(\.first)).sorted()
            return try await take(
                names.map { ShareEntry(folder: folder.path.appending($0), object.appending($0 + "/")) }
            )
        }
        var files = MemberCursor(call, .objectFile, in: object)
        var records = MemberCursor(call, .objectEntry, in: object)
        while files.needsPage || records.needsPage {
            try await files.load()
            try await records.load()
            var batch: [ShareEntry] = []
            while !files.needsPage, !records.needsPage, let name = Self.first(files, records) {
                let file = files.members.first?.name.hasSameBytes(as: name) == true ? files.members.popFirst() : nil
                let record =
                    records.members.first?.name.hasSameBytes(as: name) == true ? records.members.popFirst() : nil
                guard var entry = Self.member(name, file?.row, of: folder.path, object) else { continue }
                if withProperties, let row = record?.row { try entry.addProperties(from: row) }
                batch.append(entry)
            }
            try await take(batch)
        }
    }

    private static func first(_ left: MemberCursor, _ right: MemberCursor) -> String? {
        let (one, other) = (left.members.first?.name, right.members.first?.name)
        guard let one, let other else { return one ?? other }
        return one.utf8.lexicographicallyPrecedes(other.utf8) ? one : other
    }

    private static func member(_ name: String, _ row: ViewRow?, of path: SharePath, _ folder: ObjectName) -> ShareEntry?
    {
        let object = folder.appending(name)
        let shown = object.isFolder ? String(decoding: name.utf8.dropLast(), as: UTF8.self) : name
        guard SharePath.isValid(shown) else { return nil }
        if object.isFolder { return ShareEntry(folder: path.appending(shown), object) }
        return row.map { ShareEntry(file: path.appending(shown), object, $0) }
    }

    private func collections() async throws -> [ShareEntry] {
        let (view, ownTenantID) = (View.collection, ownTenantID)
        let tenants = call.access.flatMap { $0.isAdministrator ? nil : $0.tenants }
        var found: Set<ObjectName> = []
        if let granted = grantedFolders {
            for tenant in tenants ?? [] { found.formUnion(granted.map { ObjectName(in: $0[0], tenantID: tenant) }) }
        } else {
            try await call.seeingAll.forEachRow(of: view, .all(view.oneOf(tenants, "tenantId"))) {
                found.insert(
                    ObjectName(in: $0.text(view.position("name")), tenantID: $0.text(view.position("tenantId")))
                )
            }
        }
        return found.filter { (try? $0.checkPath()) != nil }.map { object in
            let name = object.tenantID == ownTenantID ? object.collection : "\(object.collection)@\(object.tenantID)"
            return ShareEntry(folder: SharePath.root.appending(name), object)
        }
        .sorted { $0.name < $1.name }
    }

    /// The content of a file from an offset on. The result holds memory for the transfer for as long as it lives, and
    /// may be sent after the operation has returned.
    package func read(_ file: ShareEntry, from offset: Int64 = 0) async throws -> Download {
        let object = try await version(of: file)
        guard (0...file.size).contains(offset) else {
            throw ShareError(
                .invalid,
                "\(file.path.quoted) has \(file.size) bytes, so it cannot be read from \(offset)"
            )
        }
        guard let bytes = offset == file.size ? [] : object.inlineBytes else {
            return try await call.download(offset..<file.size, of: object)
        }
        let rest = Array(bytes.dropFirst(Int(offset)))
        return Download(byteCount: Int64(rest.count)) { write in
            if !rest.isEmpty { try await write(rest) }
        }
    }

    /// The response to the call's GET or HEAD, with its range and conditions.
    package func response(with file: ShareEntry) async throws -> Response {
        try await call.content(of: version(of: file))
    }

    private func version(of file: ShareEntry) async throws -> FoundObject {
        guard let key = file.key else { throw ShareError(.conflict, "\(file.path.quoted) is a folder") }
        try require(.readObject, at: object(of: file))
        guard let object = try await version(key) else {
            throw ShareError(.notFound, "\(file.path.quoted) has just been deleted or replaced")
        }
        return object
    }

    func version(_ key: Key) async throws -> FoundObject? {
        try await call.seeingAll.queries { try await $0.row(.objectContent, key: key, consistency: $1) }
            .map { FoundObject(row: $0) }
    }
}
