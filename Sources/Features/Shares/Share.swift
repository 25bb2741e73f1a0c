import Gateway
package import HTTPAPI
import Objects
import Records
import StateMachine

/// The object store as folders and files, as one caller may use it for one operation. Collections are the top-level
/// folders. `ShareError.init` classifies whatever an operation throws.
///
/// Any permission on a folder lets the caller look up its files by name, because clients verify their uploads. Listing
/// and reading take `READ`. The folders above a granted one show only the way to it.
package struct Share: Sendable {
    private static let permissions: [Permission] = [.readObject, .createObject, .deleteObject]

    package static let need = RouteNeed.oneOf(permissions + [.useFolder])

    let call: Call
    /// Those of the WebDAV locks that the caller claims to hold.
    package var lockTokens: [String] = []

    /// - Parameter call: admitted to `need`.
    package init(_ call: Call) { self.call = call }

    /// Who is calling; nil on a node without logins.
    package var subject: String? { call.access?.subject }

    // MARK: Names

    /// The tenant of collections without `@TENANT`: the default one, unless the caller has only one other.
    var ownTenantID: String {
        guard let access = call.access, !access.belongs(to: defaultTenantID), access.tenants.count == 1 else {
            return defaultTenantID
        }
        return access.tenants[0]
    }

    /// The deepest folder that contains all that the caller may use.
    package var home: SharePath {
        guard let folders = grantedFolders, var common = folders.first, call.access?.tenants.count == 1 else {
            return .root
        }
        for folder in folders { common = zip(common, folder).prefix { $0.hasSameBytes(as: $1) }.map(\.0) }
        return SharePath(checked: common)
    }

    /// The names along each folder that the caller has any permission for; nil if they have one for all.
    var grantedFolders: [[String]]? {
        let lists = Self.permissions.compactMap { call.access?.folders($0) }
        guard lists.count == Self.permissions.count else { return nil }
        return lists.joined().map(SharePath.names(in:)).filter { !$0.isEmpty && $0.allSatisfy(SharePath.isValid) }
    }

    /// - Throws: `forbidden` for the root, and `invalid` for a name that the store does not allow.
    func object(at path: SharePath, isFolder: Bool) throws -> ObjectName {
        guard let first = path.names.first else { throw ShareError(.forbidden, "The root folder cannot be changed") }
        guard isFolder || path.names.count > 1 else {
            throw ShareError(.forbidden, "The root folder contains only collections. Put the file into one of them")
        }
        let parts = first.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let name = ObjectName(
            (path.names.dropFirst() + (isFolder ? [""] : [])).joined(separator: "/"),
            in: parts[0],
            tenantID: try call.tenantID(named: parts.count == 2 ? parts[1] : ownTenantID)
        )
        try name.checkPath()
        return name
    }

    func object(of entry: ShareEntry) throws -> ObjectName {
        try entry.object ?? object(at: entry.path, isFolder: true)
    }

    // MARK: Permissions

    func allows(_ permission: Permission, at name: ObjectName) -> Bool {
        call.access?.allows(permission, at: name)
            ?? !SystemCollections.forbid(permission, in: name.collection, tenantID: name.tenantID)
    }

    func require(_ permission: Permission, at name: ObjectName) throws {
        try call.access?.require(permission, at: name)
        try SystemCollections.check(permission, in: name.collection, tenantID: name.tenantID)
    }

    private func allowsAnything(at name: ObjectName) -> Bool { Self.permissions.contains { allows($0, at: name) } }

    /// For each granted folder that is this one or below it: the names that lead there.
    func waysToGrants(from folder: ObjectName) -> [ArraySlice<String>] {
        guard call.access?.belongs(to: folder.tenantID) == true else { return [] }
        let own = [folder.collection] + SharePath.names(in: folder.name)
        return (grantedFolders ?? []).filter { $0.starts(with: own) { $0.hasSameBytes(as: $1) } }
            .map { $0.dropFirst(own.count) }
    }

    // MARK: Looking up

    /// - Parameter isFolder: skips a file of that name. The REST API can create `a` beside `a/b`.
    /// - Returns: nil if nothing is there.
    package func entry(at path: SharePath, isFolder: Bool = false, withProperties: Bool = false) async throws
        -> ShareEntry?
    {
        guard !path.isRoot else { return ShareEntry(folder: path, nil) }
        note(path)
        var found: ShareEntry?
        let (file, folder) = (try? object(at: path, isFolder: false), try? object(at: path, isFolder: true))
        if !isFolder, let file, allowsAnything(at: file), let row = try await row(.objectFile, named: file) {
            found = ShareEntry(file: path, file, row)
        } else if let folder, try await exists(folder) {
            found = ShareEntry(folder: path, folder)
        }
        if withProperties, let name = found?.object, allows(.readObject, at: name),
            let row = try await row(.objectEntry, named: name)
        {
            try found?.addProperties(from: row)
        }
        return found
    }

    /// - Throws: `notFound` if nothing is there.
    package func existingEntry(at path: SharePath, isFolder: Bool = false) async throws -> ShareEntry {
        guard let entry = try await entry(at: path, isFolder: isFolder) else {
            throw ShareError(.notFound, "\(path.quoted) does not exist\(isFolder ? ", or is not a folder" : "")")
        }
        return entry
    }

    /// A granted folder always exists, so that an account works as soon as it has its permission.
    private func exists(_ folder: ObjectName) async throws -> Bool {
        guard waysToGrants(from: folder).isEmpty else { return true }
        if !allowsAnything(at: folder) { try require(.readObject, at: folder) }
        guard !folder.name.isEmpty else { return try await hasCollection(of: folder) }
        for view in [View.objectEntry, .objectFile] {
            var cursor = NameCursor(call, view, in: folder, includingItself: true)
            if try await !cursor.page(limit: 1).isEmpty { return true }
        }
        return false
    }

    func hasCollection(of name: ObjectName) async throws -> Bool {
        let view = View.collection
        let filters = [view.equals("tenantId", .text(name.tenantID)), view.equals("name", .text(name.collection))]
        return try await !call.seeingAll.page(SearchRequest(view: view, filter: .all(filters), limit: 1)).rows.isEmpty
    }

    func row(_ view: View, named name: ObjectName, isLatest: Bool = true) async throws -> ViewRow? {
        let filters = view.filters(forCollectionOf: name, isLatest: isLatest) + [view.equals("name", .text(name.name))]
        return try await call.seeingAll.page(SearchRequest(view: view, filter: .all(filters), limit: 1)).rows.first
    }

    /// - Throws: `conflict` unless the folder is there in which a new file or folder is to be.
    func requireParent(of path: SharePath) async throws {
        defer { note(path) }
        guard try await entry(at: path.parent, isFolder: true) == nil else { return }
        throw ShareError(.conflict, "The folder \(path.parent.quoted) does not exist. Create it first")
    }

    // MARK: Changing

    /// Names the subject of the operation in the audit log.
    func note(_ path: SharePath) { call.note?.set(entity: path.description) }

    @discardableResult
    func submit(_ command: some CommandKind) async throws -> Answer {
        let options = RequestOptions(timeout: call.limits.commandTimeout)
        let answer = try Call.answer(
            await call.backend.commands.submit(call.signed(Command(command)), options: options)
        )
        if case .rejected(let rejection) = answer { throw rejection }
        return answer
    }

    func checkQuota(for name: ObjectName, bytes: Int64) async throws {
        do {
            try await call.checkQuota(of: name.tenantID, startsInstance: false, bytes: bytes)
        } catch {
            throw error.status == 429 ? ShareError(.noSpace, error.detail) : ShareError(error)
        }
    }
}

extension View {
    /// - Parameter isLatest: which versions of objects pass.
    func filters(forCollectionOf name: ObjectName, isLatest: Bool = true) -> [SearchFilter] {
        [equals("tenantId", .text(name.tenantID)), equals("collection", .text(name.collection))]
            + (table === ObjectRecord.table ? [equals("isLatest", .integer(isLatest ? 1 : 0))] : [])
    }
}
