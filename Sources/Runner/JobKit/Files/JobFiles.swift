import ProcessKit

/// The files that a job reads and writes: paths in the allowed folders, `object://COLLECTION/NAME` and `work://NAME`.
///
/// Whatever is not `async` here blocks, as does `FileDraft.commit`, and belongs in `onOwnThread`.
package struct JobFiles: Sendable {
    package let folders: AllowedFolders
    let attempt: Attempt
    let access: ObjectAccess?
    let copies: ObjectCopies

    package var objects: ObjectFiles {
        get throws {
            guard let access else { throw JobFailure.unsupported("Objects need a cluster. Run this job on a runner") }
            return ObjectFiles(access: access, attempt: attempt)
        }
    }

    /// Opens a file. An object is downloaded to a temporary file first. Take extensions and the names of attachments
    /// from the result, because `path` may end in a version.
    ///
    /// - Parameter isReadAgain: whether later jobs will read the same object, so that its copy is worth keeping.
    package func source(_ path: String, isReadAgain: Bool = false) throws -> FileSource {
        if let written = try standIn(for: path, isReadAgain: isReadAgain) { return written }
        guard let object = try ObjectPath(path) else {
            return try FileSource(folders.locate(path).warnIfOutdated(attempt))
        }
        let version = try objects.existing(object)
        if let kept = try copies.copy(of: version.path) { return kept }
        let copy = try objects.download(version)
        if isReadAgain { copies.keep(copy) }
        return copy
    }

    /// Begins a file or an object, which appears when the draft is committed.
    ///
    /// - Parameters:
    ///   - role: distinguishes drafts that an attempt has open at the same time.
    ///   - contentType: of an object. By default it follows from the extension.
    package func target(_ path: String, role: String = "part", contentType: String? = nil) throws -> FileDraft {
        if let object = try ObjectPath(path) { return try target(object, contentType: contentType) }
        if let dryRun = attempt.dryRun { return try draftOfStandIn(for: path, dryRun) }
        return try FileDraft(for: folders.locate(path, isTarget: true).warnIfAway(attempt), attempt, role: role)
    }

    package func target(_ object: ObjectPath, contentType: String? = nil, timeToLive: Duration? = nil) throws
        -> FileDraft
    {
        guard object.version == nil else {
            throw JobFailure.invalid("\(quoted(object.text)) names a version, which cannot be written. Leave it out")
        }
        if let dryRun = attempt.dryRun, !object.isOfRun { return try draftOfStandIn(for: object.plain, dryRun) }
        let objects = try objects
        return try FileDraft(named: object.fileName, path: object.plain, attempt) { content, overwrite, tag in
            let stored = try objects.upload(
                content,
                as: object,
                contentType: contentType,
                timeToLive: timeToLive,
                overwrite,
                ifMatch: tag
            )
            attempt.dryRun?.mention(object.plain, bytes: content.size)
            return (stored.fileName, stored.text)
        }
    }

    /// What a draft would replace now. Not for a dry run.
    package func version(under draft: FileDraft) throws -> FileDraft.Version {
        guard let object = try ObjectPath(draft.target.path) else { return draft.localVersion }
        return FileDraft.Version(tag: try objects.find(object)?.path.key.map { String($0) })
    }

    /// - Parameter body: gets a descriptor that is open until it returns.
    package func reading<Value>(_ path: String, _ body: (Int32) async throws -> Value) async throws -> Value {
        let file = try await onOwnThread { try source(path).file }
        defer { withExtendedLifetime(file) {} }
        return try await body(file.number)
    }
}
