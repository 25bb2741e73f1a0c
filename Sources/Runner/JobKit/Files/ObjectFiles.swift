import Basics
package import CommandLineClient
import Foundation
import Glibc
import JSON

/// The objects of one tenant.
package struct ObjectAccess: Sendable {
    let connection: ServerConnection
    let tenantID: String
    /// Recorded as the origin of what is written.
    let job: ActivatedJob?

    package init(_ connection: ServerConnection, tenantID: String, job: ActivatedJob? = nil) {
        (self.connection, self.tenantID, self.job) = (connection, tenantID, job)
    }
}

/// Moves objects between the cluster and temporary files. Every call blocks.
package struct ObjectFiles: Sendable {
    /// One version of an object.
    package struct Version: Sendable {
        /// The path of exactly this version.
        package let path: ObjectPath
        package let size: Int
        /// Whether an attempt at the current job wrote it.
        package let isOwn: Bool
        let isLatest: Bool
        /// In seconds since 1970.
        let createdAt: Int
        /// Those of the job that wrote it, for a file of a run.
        let branches: [RunBranch]
    }

    /// What must hold for a write to happen.
    enum Condition: Equatable {
        case always, absent
        /// The latest version has this key.
        case matching(String)
    }

    struct Terms {
        var contentType: String
        var timeToLive: Duration?
        var writeID: String?
    }

    let access: ObjectAccess
    let attempt: Attempt

    /// Nil if there is no such object, or the version that is named is gone.
    package func find(_ object: ObjectPath) throws -> Version? { try resolveUnambiguous(object).file }

    /// The same for exactly this path, whichever branch has written it.
    func stored(_ object: ObjectPath) throws -> Version? {
        let request = address(object).request(.get, "/metadata", query: ["version": object.version.map { "\($0)" }])
        let answer = try send(absentAt: 404) { try await access.connection.send(request) }
        guard let item = answer else { return nil }
        let found = version(of: object, item)
        return object.key == nil || object.key == found.path.key ? found : nil
    }

    func existing(_ object: ObjectPath) throws -> Version {
        let resolved = try resolveUnambiguous(object)
        if let found = resolved.file { return found }
        guard resolved.displaced != nil else { throw Self.missing(object) }
        let text =
            "cannot read \(quoted(object.plain)): it was written by another item or step that runs in parallel. "
            + "Run them one after the other, or keep what they share in an object://"
        throw JobFailure("NOT_FOUND", text, isFinal: true)
    }

    private static func missing(_ object: ObjectPath) -> JobFailure {
        guard let version = object.version else {
            let reason = object.isOfRun ? "this run has no such file" : "there is no such object"
            return JobFailure("NOT_FOUND", "cannot read \(quoted(object.plain)): \(reason)")
        }
        let reason =
            object.isOfRun
            ? "it was replaced or deleted, or belongs to another run. Pass files between runs as object://"
            : "it was deleted, moved or has expired, or its collection keeps too few versions"
        let text = "cannot read version \(version) of \(quoted(object.plain)): \(reason)"
        return JobFailure("NOT_FOUND", text, isFinal: true)
    }

    func download(_ version: Version) throws -> FileSource {
        let object = version.path
        let request = address(object).request(.get, query: ["version": object.version.map { "\($0)" }])
        let fields = [("if-match", "\"\(object.key ?? 0)\"")]
        let downloaded = try send(absentAt: 404, 412) {
            let scratch = try ScratchFile()
            try await ObjectTransfer(access.connection).get(request, fields: fields) {
                try scratch.file.write($0, path: scratch.folderPath)
            }
            return scratch
        }
        // A retry may find a newer version.
        guard let scratch = downloaded else {
            throw JobFailure("CHANGED", "\(quoted(object.plain)) changed while it was read")
        }
        lseek(scratch.file.number, 0, SEEK_SET)
        // An archive records this time, and must be the same in every attempt.
        let time = timespec(tv_sec: version.createdAt, tv_nsec: 0)
        futimens(scratch.file.number, [time, time])
        return try FileSource(scratch.file, path: object.plain, object: object)
    }

    func upload(
        _ content: FileSource,
        as wanted: ObjectPath,
        contentType: String?,
        timeToLive: Duration?,
        _ overwrite: Overwrite,
        ifMatch tag: String? = nil
    ) throws
        -> ObjectPath
    {
        let terms = Terms(
            contentType: contentType ?? ObjectTransfer.contentType(ofFile: wanted.name),
            timeToLive: timeToLive,
            writeID: try writeID(of: content)
        )
        let condition = tag.map(Condition.matching) ?? (overwrite == .replace ? .always : .absent)
        // Numbered names are unique in the whole run.
        if overwrite != .keepBoth, dependsOnBranch(wanted), !branches.isEmpty {
            if let written = try write(wanted, if: condition, put: { try put(content, as: $0, terms, if: $1) }) {
                return written
            }
            throw overwrite.refusal(of: wanted.plain)
        }
        for name in overwrite.candidates(for: wanted.name) {
            let object = ObjectPath(collection: wanted.collection, name: name)
            if overwrite == .keepBoth, let other = try stored(object), !other.isOwn || other.size != content.size {
                continue
            }
            if let written = try put(content, as: object, terms, if: condition) { return written }
        }
        throw overwrite.refusal(of: wanted.plain)
    }

    /// A later attempt that writes the same content gets the earlier attempt's version, so triggers fire once.
    private func writeID(of content: FileSource) throws -> String {
        let write = "\(attempt.idempotencyKey) \(try content.hash("sha256", attempt))"
        return "built-in:" + Digest.hexadecimal(Digest.of(Array(write.utf8)))
    }

    /// - Returns: nil if the condition does not hold.
    func put(_ content: FileSource, as object: ObjectPath, _ terms: Terms, if condition: Condition) throws
        -> ObjectPath?
    {
        var request = address(object).request(
            .put,
            query: [
                "processDefinitionId": access.job?.processID, "processInstanceKey": access.job?.processInstanceKey,
                "timeToLive": terms.timeToLive.map { "\($0.components.seconds * 1_000)" },
            ]
        )
        request.idempotencyKey = try terms.writeID ?? writeID(of: content)
        let writer = object.isOfRun && !branches.isEmpty ? branches.text : nil
        let metadata = access.job.map { JSONFields(texts: ["jobKey": $0.key, "branches": writer]).value }
        let tag: String? = if case .matching(let tag) = condition { tag } else { nil }
        func put(as type: String) throws -> JSONValue? {
            lseek(content.file.number, 0, SEEK_SET)
            return try send(absentAt: 412) { [request] in
                let terms = ObjectTransfer.Terms(
                    contentType: type,
                    metadata: metadata,
                    ifMatch: tag,
                    overwrites: condition != .absent
                )
                return try await ObjectTransfer(access.connection).put(request, terms, from: content.file.number)
            }
        }
        let item: JSONValue?
        do {
            item = try put(as: terms.contentType)
        } catch let failure as JobFailure
            where failure.code == "REFUSED" && terms.contentType.lowercased().contains("json")
        {
            // The cluster refuses malformed JSON, but a file may hold anything.
            item = try put(as: "application/octet-stream")
        }
        return item.map { version(of: object, $0).path }
    }

    /// Deletes an object. If the path names a version that has been superseded, only that version is deleted.
    ///
    /// - Parameter sparesOlder: whether to fail rather than delete older versions, which other runs may still need.
    /// - Returns: whether it existed.
    @discardableResult
    package func delete(_ object: ObjectPath, sparesOlder: Bool) throws -> Bool {
        guard attempt.dryRun == nil || object.isOfRun else { return false }
        while let found = try resolve(object).file {
            if sparesOlder, !object.isOfRun, found.isLatest, try hasVersions(before: found.path) {
                let text =
                    "\(quoted(object.plain)) has older versions, which would be deleted with its latest. Retry when "
                    + "their runs have removed them, or leave the version out of the path"
                throw JobFailure("CONFLICT", text)
            }
            let version = found.isLatest ? nil : found.path.version.map { "\($0)" }
            var request = address(found.path).request(.delete, query: ["version": version])
            if found.isLatest { request.ifMatch = found.path.key.map { "\($0)" } }
            let answer = try send(absentAt: 404, 412) { [request] in try await access.connection.send(request) }
            if answer != nil { return true }
        }
        return false
    }

    private func hasVersions(before object: ObjectPath) throws -> Bool {
        var search = SearchRequest(collection: "/objects", subject: "objects", sortField: "version")
        search.root = APIRequest.ownRoot
        search.filter = JSONFields(texts: [
            "tenantId": access.tenantID, "collection": object.collection, "name": object.name,
        ])
        let request = search.page(limit: 1)
        let page = try send { try await access.connection.send(request) }
        return page?.member("items")?.arrayValue?.first?.member("version")?.int64Value != object.version
    }

    private func address(_ object: ObjectPath) -> ObjectAddress {
        var address = ObjectAddress(collection: object.collection, name: object.storedName, tenantID: access.tenantID)
        if object.isOfRun { address.job = access.job }
        return address
    }

    private func version(of object: ObjectPath, _ item: JSONValue) -> Version {
        let (number, key) = (item.member("version")?.int64Value, Int64(item.text("objectKey")))
        let created = try? Date("\(item.text("createdAt").prefix(19))Z", strategy: .iso8601)
        return Version(
            path: ObjectPath(collection: object.collection, name: object.name, version: number, key: key)
                .stored(for: object.branch),
            size: item.member("size")?.integerValue ?? 0,
            isOwn: item.member("metadata")?.text("jobKey") ?? "" == access.job?.key,
            isLatest: item.member("isLatest")?.boolValue ?? true,
            createdAt: Int(created?.timeIntervalSince1970 ?? 0),
            branches: RunBranch.list(item.member("metadata")?.text("branches") ?? "")
        )
    }

    /// - Parameter request: may run more than once.
    /// - Returns: nil if the cluster responds with one of the statuses.
    private func send<Value: Sendable>(
        absentAt statuses: Int...,
        request: @escaping @Sendable () async throws -> Value
    ) throws -> Value? {
        do {
            return try attempt.wait { try await attempt.repeating(request) }
        } catch let failure as ClientFailure {
            guard statuses.contains(failure.status ?? 0) else { throw JobFailure(ofObjects: failure) }
            return nil
        }
    }
}

extension JobFailure {
    /// What a failed request about an object means for a job.
    package init(ofObjects failure: ClientFailure) {
        let codes = [404: "NOT_FOUND", 412: "CONFLICT", 507: "DISK_FULL"]
        let isPassing = failure.status == 507 || failure.code == .usage || ReportPolicy.isPassing(failure)
        let code =
            failure.status.flatMap { codes[$0] }
            ?? (failure.code == .usage ? "FILE" : isPassing ? "UNAVAILABLE" : "REFUSED")
        self.init(code, failure.message, isFinal: !isPassing)
    }
}
