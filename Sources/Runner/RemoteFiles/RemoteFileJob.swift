import Foundation
package import JSON
package import JobKit

/// `thalweg:file` with a connection. Everything here blocks.
package struct RemoteFileJob {
    private static let listLimit = 10_000
    /// Each numbered name that is taken costs a request.
    private static let numberLimit = 1_000
    /// How many earlier attempts are cleaned up after.
    private static let sweptAttempts = 16

    private let with: JobArguments
    private let context: JobContext
    private let client: any RemoteClient
    private let overwrite: Overwrite

    private var attempt: Attempt { context.attempt }

    package init(_ with: JobArguments, _ context: JobContext) throws {
        guard with["connection"] != nil else {
            throw JobFailure.invalid("'with.connection' is required. Name one of type sftp, ftps, webdav or smb")
        }
        (self.with, self.context, overwrite) = (with, context, try Overwrite(with))
        client = try RemoteServer(context.attempt.connection).connect(context)
    }

    package func run() throws -> JSONValue {
        switch try with.word("action") {
        case "list": try list()
        case "download": try download()
        case "upload": try upload()
        case "move": try move()
        default: try delete()
        }
    }

    private func filePath(_ argument: String) throws -> RemotePath {
        let text = try with.required(argument)
        let path = try client.server.path(text)
        guard !path.isBase, !text.hasSuffix("/"), !ObjectPath.isObject(text) else {
            throw JobFailure.invalid("'with.\(argument)' must be the path of a file on the server, with its name")
        }
        return path
    }

    private static func result(_ path: String, bytes: Int?) -> JSONValue {
        JSONValue(members: ["path": .string(path), "bytes": bytes.map(JSONValue.count) ?? .null])
    }

    private func list() throws -> JSONValue {
        let (folder, pattern) = (try client.server.path(with.required("path")), try with.text("pattern") ?? "*")
        let listed = try client.list(folder).filter { $0.matches(pattern) }.sorted { $0.name < $1.name }
        guard listed.count <= Self.listLimit else {
            throw JobFailure.tooLarge("More than \(Self.listLimit) files in \(quoted(folder.text)) match the pattern")
        }
        if let other = listed.first(where: { !$0.isUsable }) { throw other.unusableFailure }
        let files = try listed.compactMap { try client.completing($0, in: folder) }.map { file in
            JSONValue(members: [
                "path": .string(folder.child(file.name).text), "bytes": file.size.map(JSONValue.count) ?? .null,
                "name": .string(file.name), "modified": file.modifiedJSON,
            ])
        }
        return JSONValue(members: ["files": .array(files)])
    }

    private func download() throws -> JSONValue {
        let (path, draft) = (try filePath("path"), try context.files.target(with.required("to")))
        try client.awaitWriter(of: path)
        guard let file = try client.file(at: path) else {
            throw client.session.failure("NOT_FOUND", "read \(quoted(path.text))", "there is no such file")
        }
        let isForObject = ObjectPath.isObject(try with.required("to"))
        try client.download(file, at: path, isForObject: isForObject, attempt) { try draft.write($0) }
        let (place, size) = try draft.commit(overwrite)
        return Self.result(place.path, bytes: size)
    }

    private func upload() throws -> JSONValue {
        let (wanted, source) = (try filePath("to"), try context.files.source(with.required("path")))
        try client.makeFolder(wanted.parent)
        // This also fences an earlier attempt that was only frozen: it has nothing left to rename.
        try sweep { try temporaryPaths(for: wanted, attempt: $0) }
        let (target, isDone) = try place(for: wanted) { try hasContent(of: source, $0, at: $1) }
        if isDone { return Self.result(target.text, bytes: source.size) }
        guard let own = try writeAside(source, for: target) else {
            try writeInPlace(source, at: target)
            return Self.result(target.text, bytes: source.size)
        }
        // Somebody may have taken the name during the transfer.
        let final = try removing(own) { try place(for: wanted) { _, _ in false }.path }
        do {
            try removing(own) { try rename(own, to: final) }
        } catch let failure as JobFailure where failure.code == "FILE" {
            let advice = "If the server forbids renaming, set the connection's 'temporaryName' to none"
            throw JobFailure(failure.code, "\(failure.text). \(advice)")
        }
        return Self.result(final.text, bytes: source.size)
    }

    private func temporaryPaths(for target: RemotePath, attempt number: Int) throws -> [RemotePath] {
        try TemporaryName.paths(for: target, on: client.server, jobKey: attempt.jobKey, attempt: number)
    }

    /// Writes the file under the first temporary name that the server accepts; nil if the connection uses none.
    private func writeAside(_ source: FileSource, for target: RemotePath) throws -> RemotePath? {
        var refusal: JobFailure?
        for path in try temporaryPaths(for: target, attempt: attempt.number) {
            do {
                if path.parent != target.parent { try client.makeFolder(path.parent) }
                try removing(path) { try write(source, at: path, for: target) }
                return path
            } catch let failure as JobFailure where failure.code == "FILE" {
                let advice = "If it refuses the name \(quoted(path.name)), set the connection's 'temporaryName'"
                refusal = refusal ?? JobFailure(failure.code, "\(failure.text). \(advice)")
            }
        }
        if let refusal { throw refusal }
        return nil
    }

    private func writeInPlace(_ source: FileSource, at target: RemotePath) throws {
        var isNew = false
        do { isNew = try client.file(at: target) == nil } catch let failure as JobFailure where failure.code == "FILE" {
        }
        // A failure may have left an existing file untouched, so only a new one is removed.
        guard isNew else { return try write(source, at: target, for: target) }
        try removing(target) { try write(source, at: target, for: target) }
    }

    private func write(_ source: FileSource, at path: RemotePath, for target: RemotePath) throws {
        let purpose = "write \(quoted(target.text))"
        try client.write(source, at: path, to: purpose)
        try source.checkUnchanged()
        // An account that may only write cannot see the size.
        if let size = (try? client.file(at: path))?.size, size != source.size {
            throw client.session.failure("FILE", purpose, "the server stored \(size) of \(source.size) bytes")
        }
    }

    /// Deletes an unfinished file if `body` fails.
    private func removing<Value>(_ path: RemotePath, _ body: () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch let failure as JobFailure where !["LOGIN", "UNTRUSTED"].contains(failure.code) {
            client.session.cleanUp { try deleteFile(path) }
            throw failure
        }
    }

    /// WebDAV would also delete a folder that has the name, so this looks first.
    private func deleteFile(_ path: RemotePath) throws {
        if try client.server.kind != .webdav || client.file(at: path) != nil { try client.delete(path) }
    }

    /// Removes what earlier attempts have left.
    ///
    /// - Parameter paths: those that the attempt with a number may have used.
    private func sweep(_ paths: (Int) throws -> [RemotePath]) throws {
        for path in try (max(1, attempt.number - Self.sweptAttempts)..<max(1, attempt.number)).flatMap(paths) {
            do {
                try deleteFile(path)
            } catch let failure as JobFailure where ["FILE", "NOT_FOUND"].contains(failure.code) {}
        }
    }

    /// A target with the same content is no obstacle: an earlier attempt may have written it.
    private func hasContent(of source: FileSource, _ file: RemoteFile, at path: RemotePath) throws -> Bool {
        guard overwrite == .refuse || attempt.number > 1, file.size ?? 0 == source.size else { return false }
        var (offset, isSame) = (0, true)
        try client.download(file, at: path, attempt) { piece in
            if isSame { isSame = try source.piece(at: offset, limit: piece.count, attempt) == piece }
            offset += piece.count
        }
        return isSame && offset == source.size
    }

    /// The name to use, as `overwrite` says, and whether the file is there already.
    private func place(for wanted: RemotePath, isSame: (RemoteFile, RemotePath) throws -> Bool) throws
        -> (path: RemotePath, isDone: Bool)
    {
        guard overwrite != .replace else { return (wanted, false) }
        for name in overwrite.candidates(for: wanted.name).prefix(Self.numberLimit) {
            let path = wanted.parent.child(name)
            guard let file = try client.file(at: path) else { return (path, false) }
            if try isSame(file, path) { return (path, true) }
        }
        throw overwrite.refusal(of: wanted.text)
    }

    private func rename(_ path: RemotePath, to target: RemotePath) throws {
        guard overwrite == .replace else { return try client.rename(path, to: target, replacing: false) }
        try client.replace(target, with: path, attempt)
        client.session.cleanUp { try sweep { [target.parent.hidden("old", of: attempt.jobKey, $0)] } }
    }

    private func move() throws -> JSONValue {
        let (path, wanted) = (try filePath("path"), try filePath("to"))
        guard path != wanted else { throw JobFailure.invalid("'with.path' and 'with.to' are the same file") }
        guard let file = try client.file(at: path) else {
            let mayHaveMoved = try attempt.number > 1 && client.file(at: wanted) != nil
            let hint = mayHaveMoved ? ". \(quoted(wanted.text)) exists, so an earlier attempt may have moved it" : ""
            throw client.session.failure("NOT_FOUND", "move \(quoted(path.text))", "there is no such file" + hint)
        }
        try client.makeFolder(wanted.parent)
        let target = try place(for: wanted) { _, _ in false }.path
        try rename(path, to: target)
        return Self.result(target.text, bytes: file.size)
    }

    private func delete() throws -> JSONValue {
        let path = try filePath("path")
        let existed = try client.file(at: path) != nil
        if existed { try client.delete(path) }
        return JSONValue(members: ["path": .string(path.text), "existed": .bool(existed)])
    }
}

extension RemoteFile {
    var modifiedJSON: JSONValue {
        modified.map { .string(Date(timeIntervalSince1970: Double($0)).ISO8601Format()) } ?? .null
    }
}
