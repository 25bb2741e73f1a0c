import Authentication
import Basics
import Gateway
import HTTPAPI
import Identity
import IdentityFeature
import JSON
import Objects
import StateMachine

/// Camunda 8's documents. A store is a collection, and a document is an object that is never replaced.
enum DocumentRoutes {
    private static let standardCollection = "documents"
    private static let linkPath = "/thalweg/v1/object-links"
    private static let linkLifetimes: ClosedRange<Int64> = 1...7 * 86_400_000
    private static let fileLimit = 100

    static let reference = Shape.named(
        "DocumentReference",
        [
            "camunda.document.type": .words(["camunda"]), "storeId documentId contentHash": .text,
            "metadata": [
                "contentType fileName": .text, "expiresAt": Shape.date.orNull, "size": .integer,
                "processDefinitionId": Shape.text.orNull, "processInstanceKey": Shape.key.orNull,
                "customProperties": .variables,
            ],
        ]
    )

    private static let metadata: Shape = [
        "contentType? fileName? processDefinitionId?": .text, "expiresAt?": .date, "size?": .integer,
        "processInstanceKey?": .key, "customProperties?": .variables,
    ]
    private static let batch: Shape = [
        "createdDocuments": [reference], "failedDocuments": [["fileName title detail": .text, "status": .integer]],
    ]
    private static let inStore: Shape = ["storeId?": .name]
    private static let withHash = inStore.and(["contentHash?": .name])

    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/documents",
            "Upload a document",
            needs: .oneOf([.createObject]),
            audit: .resource.action("CREATE"),
            body: .stream,
            takes: ["file": .file, "metadata?": metadata],
            query: inStore.and(["documentId?": .name]),
            gives: reference,
            status: 201,
            handler: create
        ),
        Route(
            .POST,
            "/v2/documents/batch",
            "Upload several documents",
            needs: .oneOf([.createObject]),
            audit: .resource,
            body: .stream,
            takes: ["files": [.file], "metadataList?": [metadata]],
            query: inStore,
            answers: [.json(batch, status: 201), .json(batch, status: 207)],
            handler: createSeveral
        ),
        Route(
            .GET,
            "/v2/documents/{documentId}",
            "Download a document",
            needs: .oneOf([.readObject]),
            audit: .resource,
            query: withHash,
            answers: ObjectRoutes.content
        ) {
            try await $0.content(of: found($0))
        },
        Route(
            .DELETE,
            "/v2/documents/{documentId}",
            "Delete a document",
            needs: .oneOf([.deleteObject]),
            audit: .resource,
            query: inStore
        ) { call in
            let name = try named(call)
            try call.authorize(.deleteObject, on: name.collection, tenantID: name.tenantID)
            return try await call.perform(Command(DeleteObject(name)))
        },
        Route(
            .POST,
            "/v2/documents/{documentId}/links",
            "Make a link by which anybody can download a document for a while",
            needs: .oneOf([.readObject]),
            audit: .resource,
            takes: ["timeToLive?": .integer(in: linkLifetimes)],
            query: withHash,
            gives: ["url": .text, "expiresAt": .date],
            status: 201,
            handler: link
        ),
        Route(
            .GET,
            linkPath + "/{objectKey}",
            "Download by a link",
            needs: .open,
            query: ["until": .integer, "signature": .name, "issuer?": .key],
            answers: ObjectRoutes.content,
            handler: follow
        ),
    ]

    // MARK: Stores

    /// A store is `COLLECTION@TENANT`, or `COLLECTION` in the caller's tenant: the default one, unless they have only
    /// one other.
    private static func name(_ id: String, _ call: Call) throws -> ObjectName {
        let parts = (call.queryText("storeId") ?? standardCollection)
            .split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let own = call.access.flatMap {
            !$0.belongs(to: defaultTenantID) && $0.tenants.count == 1 ? $0.tenants[0] : nil
        }
        let tenantID = try call.tenantID(named: parts.count == 2 ? parts[1] : own ?? defaultTenantID)
        let name = ObjectName(id, in: parts[0], tenantID: tenantID)
        try Problem.checking(name.check)
        return name
    }

    private static func named(_ call: Call) throws -> ObjectName {
        try name(PercentEncoding.decode(call.parameter.utf8), call)
    }

    private static func found(_ call: Call) async throws -> FoundObject {
        try await call.object(named(call), contentHash: call.queryText("contentHash").flatMap { $0.isEmpty ? nil : $0 })
    }

    /// The reference that stands for an object in variables.
    static func write(_ object: FoundObject, to writer: inout JSONWriter) {
        let (collection, tenantID) = (object.text("collection") ?? "", object.text("tenantId") ?? "")
        writer.beginObject()
        writer.member("camunda.document.type", "camunda")
        writer.member("storeId", tenantID == defaultTenantID ? collection : "\(collection)@\(tenantID)")
        writer.optionalMember("documentId", object.text("name"))
        writer.optionalMember("contentHash", object.text("contentHash"))
        writer.key("metadata")
        writer.beginObject()
        writer.optionalMember("fileName", object.text("fileName") ?? object.text("name"))
        for name in ["contentType", "size", "expiresAt", "processDefinitionId", "processInstanceKey", "metadata"] {
            let place = View.object.position(name)
            writer.key(name == "metadata" ? "customProperties" : name)
            RowWriter.write(object.row.values[place], View.object.fields[place].type, to: &writer)
        }
        writer.endObject()
        writer.endObject()
    }

    // MARK: Uploads

    /// Reads all of a form before anything is committed: metadata may come after its file.
    private static func read(_ call: Call, into store: ObjectName, file: String, metadata: String, limit: Int)
        async throws -> (
            ObjectIntake, [UploadedFile]
        )
    {
        let parts = try PartReader(BodyReader(call.request), contentType: call.request.header("Content-Type"))
        let intake = try await ObjectIntake(call, collection: store.collection, tenantID: store.tenantID)
        var (files, described, partCount) = ([UploadedFile](), [JSONValue](), 0)
        while let head = try await parts.next() {
            partCount += 1
            guard head.name == file ? files.count < limit : head.name == metadata, partCount <= 2 * limit else {
                let found = Problem.quoted(head.name)
                throw Problem.invalid(
                    "The body takes at most \(limit) each of the parts '\(file)' and '\(metadata)', and no \(found)"
                )
            }
            if head.name == file {
                var command = try await intake.read(parts, contentType: head.contentType, isStrict: false)
                command.draft.name = store
                command.draft.name.name = call.queryText("documentId") ?? SecretHash.randomText(bytes: 16)
                command.condition = WriteCondition(exists: false)
                files.append(
                    UploadedFile(command: command, fileName: head.fileName, metadata: try description(in: head))
                )
            } else {
                described += try await descriptions(in: parts, room: limit - described.count)
            }
        }
        // Reads the end of the request, so that the connection can be used again.
        try await parts.finish()
        guard !files.isEmpty, described.isEmpty || described.count == files.count else {
            throw Problem.invalid(
                "The body needs a part '\(file)', and '\(metadata)' for all files or none, but has \(files.count) and "
                    + "\(described.count)"
            )
        }
        for (place, value) in described.enumerated() { files[place].describe(by: value) }
        return (intake, files)
    }

    /// The metadata in a file's own header, where Camunda's Java client puts that of a batch.
    private static func description(in head: PartReader.Head) throws -> JSONValue {
        guard let text = head.headers["x-document-metadata"] else { return .object(JSONObject()) }
        guard let value = try? JSONParser.parse(text), value.objectValue != nil else {
            throw Problem.invalid("'X-Document-Metadata' must be a JSON object, not \(Problem.quoted(text))")
        }
        return value
    }

    /// Clients send a list as one part, or as a part for each of its items.
    private static func descriptions(in part: PartReader, room: Int) async throws -> [JSONValue] {
        let limit = 2 * ObjectLimits.metadataBytes
        var bytes: [UInt8] = []
        try await part.fill(&bytes, to: room * limit + 1)
        guard bytes.count <= room * limit, let value = try? JSONParser.parse(bytes),
            case let values = value.arrayValue ?? [value],
            values.count <= room, values.allSatisfy({ $0.serialized().count <= limit })
        else { throw Problem.invalid("The metadata of each file must be JSON of at most \(limit) bytes") }
        return values
    }

    @Sendable
    private static func create(_ call: Call) async throws -> Response {
        try await upload(call, into: name(call.queryText("documentId") ?? "-", call))
    }

    static func upload(_ call: Call, into store: ObjectName) async throws -> Response {
        let (intake, files) = try await read(call, into: store, file: "file", metadata: "metadata", limit: 1)
        let row = try await intake.commit(files[0].described())
        call.note?.set(entity: row.name.name)
        var writer = JSONWriter()
        write(FoundObject(row: row.viewRow), to: &writer)
        return answer(writer, status: 201)
    }

    @Sendable
    private static func createSeveral(_ call: Call) async throws -> Response {
        let (intake, files) = try await read(
            call,
            into: name("-", call),
            file: "files",
            metadata: "metadataList",
            limit: fileLimit
        )
        var (writer, failures) = (JSONWriter(), [JSONValue]())
        writer.beginObject()
        writer.key("createdDocuments")
        writer.beginArray()
        for file in files {
            do {
                let row = try await intake.commit(file.described())
                write(FoundObject(row: row.viewRow), to: &writer)
            } catch let problem as Problem {
                let name = file.metadata.objectValue?["fileName"]?.stringValue ?? file.fileName ?? ""
                failures.append(
                    JSONValue(members: [
                        "fileName": .string(name), "status": .int(Int64(problem.status)),
                        "title": .string(problem.title),
                        "detail": .string(problem.detail),
                    ])
                )
            }
        }
        writer.endArray()
        writer.member("failedDocuments", .array(failures))
        writer.endObject()
        return answer(writer, status: failures.isEmpty ? 201 : 207)
    }

    private static func answer(_ writer: JSONWriter, status: Int) -> Response {
        var response = Response.json(writer)
        response.status = status
        return response
    }

    // MARK: Links

    /// Signed with a secret of that version, so nothing is stored for a link, and it expires with its target.
    private static func signature(_ object: FoundObject, until: Int64, issuer: Key?) -> String {
        let text = "\(object.key) \(until)" + (issuer.map { " \($0)" } ?? "")
        return Digest.hexadecimal(
            Digest.signature(of: Array(text.utf8), key: Array((object.text("secret") ?? "").utf8))
        )
    }

    /// The key of the person who makes a link, with whose account it ends.
    private static func issuer(_ call: Call) async throws -> Key? {
        guard let name = call.access?.subject else { return nil }
        return try await call.identityRegistry()[EntityID(.user, name)]?.key ?? call.access?.accountKey
    }

    @Sendable
    private static func link(_ call: Call) async throws -> Response {
        let body = try call.object(isRequired: false)
        let until = SystemClock.now.rawValue + (try body.integer("timeToLive", in: linkLifetimes) ?? 3_600_000)
        let object = try await found(call)
        let issuer = try await issuer(call)
        let query =
            "until=\(until)" + (issuer.map { "&issuer=\($0)" } ?? "")
            + "&signature=\(signature(object, until: until, issuer: issuer))"
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("url", "\(call.baseURL)\(linkPath)/\(object.key)?\(query)")
        writer.member("expiresAt", DateTime.text(until))
        writer.endObject()
        return answer(writer, status: 201)
    }

    @Sendable
    private static func follow(_ call: Call) async throws -> Response {
        let (key, until) = (try call.key("objectKey"), try call.queryNumber("until", in: 0...Int64.max) ?? 0)
        try call.checkQuery(["until", "signature", "issuer"])
        let issuer = try call.queryNumber("issuer", in: 1...Int64.max).map { Key($0) }
        let refusal = Problem.notFound("The link is invalid or has expired, or its object or its creator was deleted")
        guard until > SystemClock.now.rawValue, let given = call.queryText("signature") else { throw refusal }
        let row = try await call.seeingAll.queries { try await $0.row(.objectContent, key: key, consistency: $1) }
        guard let object = row.map(FoundObject.init),
            SecretHash.areEqual(given, signature(object, until: until, issuer: issuer))
        else { throw refusal }
        if let issuer, try await !call.hasAccount(issuer) { throw refusal }
        return try await call.content(of: object)
    }
}

/// Where an object comes from, as far as its writer says so.
struct DocumentOrigin {
    private let fileName: String?
    private let processID: String?
    private let instance: Key?

    init(fileName: String?, processID: String?, instance: Key?) throws(Problem) {
        guard [fileName, processID].allSatisfy({ $0?.utf8.count ?? 0 <= ObjectLimits.nameBytes }) else {
            throw .invalid("'fileName' and 'processDefinitionId' must have at most \(ObjectLimits.nameBytes) bytes")
        }
        (self.fileName, self.processID, self.instance) = (fileName, processID, instance)
    }

    func note(in row: inout ObjectRecord) {
        (row.fileName, row.processID, row.processInstanceKey) = (self.fileName, self.processID, self.instance)
    }
}

/// A file of a form whose content has been received.
private struct UploadedFile {
    let command: StoreObject
    let fileName: String?
    var metadata: JSONValue

    /// What a part says takes precedence over the file's header.
    mutating func describe(by value: JSONValue) {
        guard var known = self.metadata.objectValue, let added = value.objectValue else {
            self.metadata = value
            return
        }
        for member in added.members { known.set(member.key, member.value) }
        self.metadata = .object(known)
    }

    /// The command with what the metadata says. A size there is ignored: the real one is known.
    func described() throws -> StoreObject {
        let given = try RequestObject(self.metadata.serialized(), shape: .anything, depth: 64, path: "metadata.")
        var command = self.command
        try DocumentOrigin(
            fileName: given.string("fileName") ?? self.fileName,
            processID: given.string("processDefinitionId"),
            instance: given.key("processInstanceKey")
        ).note(in: &command.draft)
        if let type = try given.string("contentType") {
            command.draft.contentType = try ObjectIntake.checked(contentType: type)
        }
        if let own = given.json("customProperties") { command.draft.metadata = try ObjectIntake.checked(metadata: own) }
        guard let text = try given.string("expiresAt") else { return command }
        guard let time = DateTime.milliseconds(text).map({ GroupTime($0) }), time > SystemClock.now else {
            throw Problem.invalid(
                "'expiresAt' must be a future time with its offset, not \(Problem.quoted(text))"
            )
        }
        command.draft.expiresAt = time
        return command
    }
}
