import Gateway
package import HTTPAPI
package import Objects
import ObjectsFeature
import StateMachine

/// An upload that has been admitted, and waits for its content.
package struct ShareUpload: Sendable {
    package struct Options: Sendable {
        /// How many bytes will be sent, if that is known.
        package var size: Int64?
        /// Nil derives it from the file's extension.
        package var contentType: String?
        /// Keeps so many bytes of the caller's interrupted upload, or else of the file, and appends to them.
        package var offset: Int64 = 0
        /// Whether what has arrived is kept for a day if the source fails.
        package var isResumable = false
        package var condition = WriteCondition()
        /// Whether the content is small and in memory already, so that nothing is gained by refusing it early.
        package var isAtHand = false

        package init() {}
    }

    fileprivate let share: Share
    fileprivate let object: ObjectName
    fileprivate let options: Options
    fileprivate let beginning: FoundObject?
    /// Whether a file of that name was there when the upload began.
    package let replaces: Bool

    /// Reads the source to its end, and returns when the file is replicated. Only then is it visible.
    ///
    /// - Parameter source: must throw unless it ends regularly. Its error is rethrown. To keep a resumable upload, do
    ///   not cancel the task.
    /// - Returns: the file's entity tag.
    @discardableResult
    package func receive(from source: any ByteSource) async throws -> String {
        let (call, announced) = (share.call, options.size.map { $0 + options.offset })
        let intake = try ObjectIntake(
            call,
            tenantID: object.tenantID,
            announced: announced,
            isStreamed: !options.isAtHand
        )
        let whole = ResumedSource(source, keepsFailure: options.isResumable)
        if let beginning { try await whole.begin(with: options.offset, of: beginning, call) }
        let contentType = MediaTypes.type(of: object.name, given: options.contentType)
        var command = try await intake.read(whole, contentType: contentType, isStrict: false)
        (command.draft.name, command.condition) = (object, options.condition)
        if let failure = whole.failure, command.draft.size <= options.offset { throw failure }
        // A resumed upload replaces its partial content, but a file that is appended to stays as a version.
        let freed = beginning?.isPartial == true ? options.offset : 0
        if options.size == nil || options.offset > 0 {
            try await share.checkQuota(for: object, bytes: command.draft.size - freed)
        }
        // An upload can take hours.
        guard await call.isStillAdmitted() else {
            throw ShareError(.forbidden, "The permissions changed during the upload, and nothing was stored")
        }
        let stage: StoreFile.Stage = whole.failure == nil ? .complete : .partial
        let answer = try await share.submit(StoreFile(command, stage, lockTokens: share.lockTokens))
        intake.noteCommitted(command)
        if let failure = whole.failure { throw failure }
        guard case .made(let key, _) = answer else { throw Call.unexpectedAnswer(StoreFile.name) }
        return "\"\(key)\""
    }
}

extension Share {
    /// Checks all that can be checked before the content is sent.
    package func beginUpload(to path: SharePath, _ options: ShareUpload.Options = .init()) async throws -> ShareUpload {
        note(path)
        let object = try object(at: path, isFolder: false)
        try require(.createObject, at: object)
        guard options.offset >= 0, options.size ?? 0 <= ObjectLimits.objectBytes - options.offset else {
            throw ShareError(.tooLarge, "A file may have at most \(ObjectLimits.objectBytes >> 30) GiB. Split it")
        }
        let existing = try await entry(at: path)
        guard existing?.isFolder != true else { throw ShareError(.exists, "\(path.quoted) is a folder") }
        if existing == nil { try await requireParent(of: path) }
        let beginning = try await beginning(of: object, existing, offset: options.offset)
        try await checkQuota(for: object, bytes: max(options.size ?? 1, 1))
        if !options.isAtHand {
            var command = StoreObject(.blank)
            (command.draft.name, command.condition) = (object, options.condition)
            let stage: StoreFile.Stage = options.isResumable && options.offset == 0 ? .restart : .begin
            try await submit(StoreFile(command, stage, lockTokens: lockTokens))
        }
        return ShareUpload(
            share: self,
            object: object,
            options: options,
            beginning: beginning,
            replaces: existing != nil
        )
    }

    /// How much has arrived of the caller's interrupted upload to a path; nil if there is none.
    package func interruptedSize(at path: SharePath) async throws -> Int64? {
        guard let object = try? object(at: path, isFolder: false), allows(.createObject, at: object) else { return nil }
        return try await interrupted(object)?.size
    }

    /// Drops the caller's interrupted upload to a path.
    ///
    /// - Returns: whether there was one.
    package func abandonUpload(to path: SharePath) async throws -> Bool {
        guard try await interruptedSize(at: path) != nil else { return false }
        note(path)
        var command = StoreObject(.blank)
        command.draft.name = try object(at: path, isFolder: false)
        try await submit(StoreFile(command, .abandon, lockTokens: []))
        return true
    }

    private func interrupted(_ object: ObjectName) async throws -> ShareEntry? {
        let partial = object.partial(of: call.access?.subject)
        return try await row(.objectFile, named: partial, isLatest: false).map { ShareEntry(file: .root, partial, $0) }
    }

    private func beginning(of object: ObjectName, _ existing: ShareEntry?, offset: Int64) async throws -> FoundObject? {
        guard offset > 0 else { return nil }
        let base = try await interrupted(object) ?? existing
        guard let key = base?.key, offset <= base?.size ?? 0, let version = try await version(key) else {
            throw ShareError(
                .conflict,
                "Only \(base?.size ?? 0) bytes have arrived, so the upload cannot resume at \(offset). Send it again"
            )
        }
        return version
    }
}

/// The first bytes of a stored version, and then those of a client.
private final class ResumedSource: ByteSource {
    private let client: any ByteSource
    private let keepsFailure: Bool
    private var blobs: (any BlobGateway)?
    private var chunks: ArraySlice<ChunkAddress> = []
    private var bytes: ArraySlice<UInt8> = []
    /// Of the stored version.
    private var remaining = 0
    /// Why the client's bytes ended early.
    private(set) var failure: (any Error)?

    /// - Parameter keepsFailure: whether a failure of the client looks like the end.
    init(_ client: any ByteSource, keepsFailure: Bool) { (self.client, self.keepsFailure) = (client, keepsFailure) }

    func begin(with count: Int64, of object: FoundObject, _ call: Call) async throws {
        remaining = Int(count)
        if let inline = object.inlineBytes {
            bytes = inline[...]
        } else {
            blobs = try call.blobs
            chunks = try await call.chunks(of: object)[...]
        }
    }

    func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) async throws {
        var wanted = count
        while wanted > 0, remaining > 0 {
            if bytes.isEmpty {
                guard let blobs, let chunk = chunks.popFirst() else {
                    throw ShareError(.failed, "The stored beginning of the file is incomplete. Send all of it again")
                }
                bytes = try await Problem.ofBlobs { try await blobs.read(chunk) }.withBytes { ArraySlice($0) }
            }
            let taken = min(wanted, remaining, bytes.count)
            bytes.prefix(taken).withUnsafeBytes(take)
            (bytes, wanted, remaining) = (bytes.dropFirst(taken), wanted - taken, remaining - taken)
        }
        guard wanted > 0, failure == nil else { return }
        do { try await client.read(wanted, into: take) } catch  where keepsFailure { failure = error }
    }
}

/// FTP has no content types, and most WebDAV clients send none.
private enum MediaTypes {
    private static let unknown = "application/octet-stream"
    private static let byExtension = [
        "csv": "text/csv", "gif": "image/gif", "gz": "application/gzip", "html": "text/html", "jpeg": "image/jpeg",
        "jpg": "image/jpeg", "json": "application/json", "jsonl": "application/x-ndjson", "pdf": "application/pdf",
        "png": "image/png", "txt": "text/plain", "xml": "application/xml", "zip": "application/zip",
    ]

    static func type(of name: String, given: String?) -> String {
        if let given, given != unknown { return given }
        return name.split(separator: ".").dropFirst().last.flatMap { byExtension[$0.lowercased()] } ?? unknown
    }
}
