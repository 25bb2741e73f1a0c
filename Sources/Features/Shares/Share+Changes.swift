import HTTPAPI
import Objects
import StateMachine

/// Changes of the tree. One that concerns more than `FileSelection.limit` files is not atomic: if it fails, part of it
/// may be done, but every file is whole and none is lost.
extension Share {
    /// Creates a folder in an existing one, or a collection in the root.
    package func makeFolder(at path: SharePath) async throws {
        note(path)
        let object = try object(at: path, isFolder: true)
        // Clients create the folders along a path, and expect an error for those that exist.
        guard try await entry(at: path) == nil else { throw ShareError(.exists, "\(path.quoted) already exists") }
        try require(.createObject, at: object)
        try await requireParent(of: path)
        try await checkQuota(for: object, bytes: Int64(object.name.utf8.count))
        try await submit(MakeFolder(object, lockTokens: lockTokens))
    }

    /// Deletes a file with all its versions, or a folder.
    ///
    /// - Parameters:
    ///   - isRecursive: false refuses a folder that is not empty.
    ///   - ifUnchanged: refuses a file that has been replaced since it was looked up.
    package func remove(_ entry: ShareEntry, isRecursive: Bool = false, ifUnchanged: Bool = false) async throws {
        note(entry.path)
        let files = try selection(of: entry, ifUnchanged: ifUnchanged)
        guard entry.isFolder else {
            try SystemCollections.check(.deleteObject, in: files.root.collection, tenantID: files.root.tenantID)
            try await submit(RemoveFiles(files))
            return
        }
        try require(.deleteObject, at: files.root)
        if files.root.name.isEmpty { try require(.createObject, at: files.root) }
        try await forEachBatch(of: files) { batch in
            guard isRecursive || batch.members == [""] else {
                throw ShareError(.conflict, "\(entry.path.quoted) is not empty. Delete what it contains first")
            }
            try await submit(RemoveFiles(batch))
        }
        try await removeIfCollection(files.root)
    }

    /// Renames a file or folder. No content is copied.
    ///
    /// - Parameter replaces: whether to replace what is there. A file then becomes a new version of the other.
    /// - Returns: whether something was replaced.
    @discardableResult
    package func move(_ entry: ShareEntry, to path: SharePath, replaces: Bool, ifUnchanged: Bool = false) async throws
        -> Bool
    {
        let files = try selection(of: entry, ifUnchanged: ifUnchanged)
        return try await transfer(files, of: entry, to: path, .move, replaces: replaces)
    }

    /// Like `move`, but keeps the original, and copies only latest versions.
    ///
    /// - Parameter withMembers: false copies only a folder itself.
    @discardableResult
    package func copy(_ entry: ShareEntry, to path: SharePath, replaces: Bool, withMembers: Bool = true) async throws
        -> Bool
    {
        let files = try selection(of: entry, ifUnchanged: false)
        return try await transfer(files, of: entry, to: path, withMembers ? .copy : .shallowCopy, replaces: replaces)
    }

    private enum Transfer {
        case move, copy, shallowCopy
    }

    private func transfer(
        _ files: FileSelection,
        of entry: ShareEntry,
        to path: SharePath,
        _ kind: Transfer,
        replaces: Bool
    )
        async throws -> Bool
    {
        defer {
            note(entry.path)
            call.note?.set(related: path.description)
        }
        let (source, target) = (files.root, try object(at: path, isFolder: entry.isFolder))
        try checkDestination(path, target, of: entry)
        let existing = try await self.entry(at: path)
        if existing == nil { try await requireParent(of: path) }
        guard existing == nil || replaces else { throw ShareError(.exists, "\(path.quoted) already exists") }
        let isInTheWay = existing.map { $0.isFolder || entry.isFolder } ?? false
        // Only the group knows whether a file is the caller's own unfinished upload, which they may always move.
        if isInTheWay || entry.isFolder || kind != .move { try await checkSource(entry, isMove: kind == .move) }
        let hasMembers = entry.isFolder && kind != .shallowCopy
        let bytes = hasMembers ? try await measure(source, for: target) : entry.size
        if kind != .move { try await checkQuota(for: target, bytes: max(bytes, 1)) }
        if let existing, isInTheWay { try await remove(existing, isRecursive: true) }
        func send(_ batch: FileSelection) async throws {
            try await submit(TransferFiles(batch, to: target, isMove: kind == .move, replaces: replaces))
        }
        if hasMembers { try await forEachBatch(of: files, send) } else { try await send(files) }
        if kind == .move { try await removeIfCollection(source) }
        return existing != nil
    }

    private func checkDestination(_ path: SharePath, _ target: ObjectName, of entry: ShareEntry) throws {
        let source = try object(of: entry)
        guard source.tenantID == target.tenantID else {
            throw ShareError(.forbidden, "Files cannot be moved or copied between tenants. Download and upload them")
        }
        let (one, other) = (source.appending(entry.isFolder ? "" : "/"), target.appending(entry.isFolder ? "" : "/"))
        guard !one.contains(other), !other.contains(one) else {
            throw ShareError(.forbidden, "\(path.quoted) overlaps \(entry.path.quoted). Choose another destination")
        }
        try require(.createObject, at: target)
    }

    /// The group checks this too, but only after what is in the way has been deleted.
    private func checkSource(_ entry: ShareEntry, isMove: Bool) async throws {
        let source = try object(of: entry)
        try require(.readObject, at: source)
        guard isMove else { return }
        try require(.deleteObject, at: source)
        if source.name.isEmpty { try require(.createObject, at: source) }
        let locks = try await locks(beside: entry.path).filter { $0.covers(source) || source.contains($0.name) }
        let held = locks.filter { lockTokens.contains($0.token) }
        if let lock = locks.first(where: { lock in !held.contains { $0.covers(lock.name) } }) {
            throw ShareError(.locked, "\(lock.name.quoted) is locked. Try again when the lock is released")
        }
    }

    /// Checks that all names in a folder fit below another one.
    ///
    /// - Returns: the size of its files.
    private func measure(_ folder: ObjectName, for target: ObjectName) async throws -> Int64 {
        var bytes: Int64 = 0
        try await forEachMember(of: folder) { name, file in
            try target.appending(name).check()
            bytes += file?.number(4) ?? 0
        }
        return bytes
    }

    private func selection(of entry: ShareEntry, ifUnchanged: Bool) throws -> FileSelection {
        var files = FileSelection(try object(of: entry), lockTokens: lockTokens)
        if ifUnchanged { files.condition.key = entry.key }
        return files
    }

    private func removeIfCollection(_ folder: ObjectName) async throws {
        guard folder.name.isEmpty, try await hasCollection(of: folder) else { return }
        try await submit(DeleteCollection(folder.collection, tenantID: folder.tenantID))
    }

    /// The first batch has the folder itself. A file counts once for each version that it may have.
    private func forEachBatch(of folder: FileSelection, _ send: (FileSelection) async throws -> Void) async throws {
        var (batch, weight) = (folder, 1)
        try await forEachMember(of: folder.root) { name, file in
            if weight >= FileSelection.limit {
                try await send(batch)
                (batch.members, weight) = ([], 0)
            }
            batch.members.append(name)
            weight += Int(file?.number(7) ?? 1)
        }
        try await send(batch)
    }

    /// Gives the relative names of all files in a folder at any depth, with their rows, and then those of the folders.
    private func forEachMember(of folder: ObjectName, _ take: (String, ViewRow?) async throws -> Void) async throws {
        for view in [View.objectFile, .objectEntry] {
            var cursor = NameCursor(call, view, in: folder)
            while !cursor.isAtEnd {
                for row in try await cursor.page(limit: 10_000) {
                    let name = String(decoding: cursor.relativeName(of: row), as: UTF8.self)
                    if view == .objectFile {
                        try await take(name, row)
                    } else if folder.appending(name).isFolder {
                        try await take(name, nil)
                    }
                }
            }
        }
    }
}
