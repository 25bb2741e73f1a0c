import Basics

/// In a dry run, a file of the run stands in for each file or object that a job writes, and later jobs read that one.
extension JobFiles {
    /// The collection of the objects that loops keep for themselves.
    package static let loopCollection = "thalweg-loops"
    static let standInFolder = "dry-run/"
    /// After a folder's path: something in it has changed, or something at any depth.
    private static let directMark = "/"
    private static let deepMark = "//"

    /// One spelling for each file or object, without a version. It touches no disk.
    package func plain(_ path: String) throws -> String {
        if let object = try ObjectPath(path) { return object.plain }
        let (root, names) = try folders.split(path)
        return AllowedFolders.plain(([root] + names).joined(separator: "/"))
    }

    /// What an earlier job of this dry run has written in place of a file or object; nil if there is nothing.
    package func standIn(for path: String, isReadAgain: Bool = false) throws -> FileSource? {
        guard attempt.dryRun != nil else { return nil }
        let object = try ObjectPath(path)
        guard object?.isOfRun != true, let found = try objects.find(Self.standIn(of: plain(path))) else { return nil }
        // A version that existed before the run.
        if let object, object.version != nil, object.key != found.path.key { return nil }
        let copy = try source(found.path.text, isReadAgain: isReadAgain)
        return try FileSource(copy.file, path: plain(path), object: object?.pinned(like: found.path))
    }

    /// Refuses to list a folder whose content a real run would have changed by now.
    ///
    /// - Parameter isDeep: whether its subfolders count.
    package func checkIsListable(_ folder: String, isDeep: Bool = false) throws {
        guard attempt.dryRun != nil else { return }
        let isMissing = (try? folders.locate(folder))?.facts == nil
        let mark = try plain(folder) + (isDeep || isMissing ? Self.deepMark : Self.directMark)
        guard try objects.find(Self.standIn(of: mark)) != nil else { return }
        throw DryRunSkip("earlier steps would have changed the files in \(quoted(folder))")
    }

    /// Notes for `checkIsListable` that a real run would have added or removed this file.
    package func markChange(of path: String) throws {
        guard !ObjectPath.isObject(path) else { return }
        let (root, names) = try folders.split(path)
        let above = names.indices.reversed().map {
            AllowedFolders.plain(([root] + names[..<$0]).joined(separator: "/"))
        }
        guard let parent = above.first else { return }
        // The direct mark comes last, so that it stands for all others.
        let direct = parent + Self.directMark
        guard try objects.find(Self.standIn(of: direct)) == nil else { return }
        for name in above.map({ $0 + Self.deepMark }) + [direct] {
            let mark = try ScratchFile()
            try mark.write(Array(name.utf8))
            _ = try store(mark.source(), as: name)
        }
    }

    func draftOfStandIn(for path: String, _ dryRun: DryRun) throws -> FileDraft {
        let wanted = try plain(path)
        return try FileDraft(named: Self.name(of: wanted), path: wanted, attempt) { content, overwrite, _ in
            let free = try overwrite.candidates(for: wanted).first { try overwrite == .replace || !exists($0) }
            guard let free else { throw overwrite.refusal(of: wanted) }
            let stored = try store(content, as: free)
            let object = try ObjectPath(free)
            try markChange(of: free)
            if object?.collection != Self.loopCollection {
                dryRun.mention(wanted, note: free == wanted ? nil : "It would be named \(free).", bytes: content.size)
            }
            return (Self.name(of: free), object?.pinned(like: stored).text ?? free)
        }
    }

    /// In a dry run, also what an earlier step would have written.
    package func exists(_ path: String) throws -> Bool {
        if attempt.dryRun != nil, try objects.find(Self.standIn(of: path)) != nil { return true }
        if let object = try ObjectPath(path) { return try objects.find(object) != nil }
        return (try? folders.locate(path))?.facts != nil
    }

    private func store(_ content: FileSource, as path: String) throws -> ObjectPath {
        try objects.upload(content, as: Self.standIn(of: path), contentType: nil, timeToLive: nil, .replace)
    }

    private static func name(of path: String) -> String { AllowedFolders.names(in: path).last ?? path }

    private static func standIn(of path: String) -> ObjectPath {
        let name = standInFolder + Digest.hexadecimal(Digest.of(Array(path.utf8)))
        return ObjectPath(collection: ObjectPath.workCollection, name: name)
    }
}

extension ObjectPath {
    fileprivate func pinned(like other: ObjectPath) -> ObjectPath {
        ObjectPath(collection: collection, name: name, version: other.version, key: other.key)
    }
}
