import CommandLineClient
import ConnectorKit
import JSON
import JobKit
import ProcessKit

/// Camunda's reference to a document, which here is a version of an object.
struct Document: Sendable {
    private static let collection = "documents"
    private static let typeField = "camunda.document.type"

    private let reference: JSONValue

    /// Nil for any other value.
    init?(_ value: JSONValue) {
        guard value.member(Self.typeField) != nil else { return nil }
        reference = value
    }

    var fileName: String? { reference.member("metadata")?.member("fileName")?.stringValue }
    var contentType: String? { reference.member("metadata")?.member("contentType")?.stringValue }

    /// The path of its object. Names can be guessed, so it takes the hash to show that the reference was given out.
    func path(_ cluster: ClusterAccess) async throws -> String {
        let type = reference.member(Self.typeField)?.stringValue ?? ""
        if let finding = SettingTable.documentTypes.finding(type, type) { throw JobFailure.unsupported(finding.text) }
        guard let name = reference.input("documentId"), let hash = reference.input("contentHash") else {
            throw JobFailure.invalid("A document needs 'documentId' and 'contentHash'. Pass its whole reference")
        }
        let store = reference.input("storeId") ?? Self.collection
        let collection = String(store.prefix { $0 != "@" })
        var search = SearchRequest(collection: "/objects", subject: "objects", sortField: "version")
        search.root = APIRequest.ownRoot
        search.filter = JSONFields(texts: [
            "tenantId": cluster.job.tenantID, "collection": collection, "name": name, "contentHash": hash,
        ])
        guard [collection, "\(collection)@\(cluster.job.tenantID)"].contains(store),
            let item = try await cluster.send(search.page(limit: 1)).member("items")?.arrayValue?.first
        else {
            let text = "The store \(quoted(store)) of this tenant has no document \(quoted(name)) with that content"
            throw JobFailure("NOT_FOUND", text + ", or the runner may not read it")
        }
        let (version, key) = (item.member("version")?.int64Value, item.input("objectKey").flatMap { Int64($0) })
        return ObjectPath(collection: collection, name: name, version: version, key: key).text
    }

    /// Stores the job's response as a document, and returns its reference.
    ///
    /// - Parameter read: delivers the content piece by piece.
    static func store(
        contentType given: String?,
        _ context: JobContext,
        read: (([UInt8]) async throws -> Void) async throws -> Void
    ) async throws -> JSONValue {
        let (cluster, limit) = (try context.cluster, 1 << 30)
        let isUsable = given.map { $0.utf8.count <= 256 && $0.utf8.allSatisfy { (32..<127).contains($0) } } == true
        let type = context.attempt.secrets.forData.masked((isUsable ? given : nil) ?? MediaType.unknown)
        let ending = MediaType.fileExtension(of: type.prefix { $0 != ";" }.lowercased()).map { "." + $0 } ?? ""
        let object = ObjectPath(collection: collection, name: "response-\(cluster.job.key)\(ending)")
        let draft = try context.files.target(object, contentType: type)
        var (mask, waiting, size) = (context.attempt.secrets.forData, [UInt8](), 0)
        try await read { piece in
            _ = mask.pass(piece)
            size += piece.count
            guard size <= limit else { throw JobFailure.tooLarge("A stored response can have 1 GiB. Ask for less") }
            waiting += piece
            guard waiting.count >= 1 << 20 else { return }
            let bytes = exchange(&waiting, with: [])
            try await onOwnThread { try draft.write(bytes) }
        }
        _ = mask.pass([], isLast: true)
        // In a file, stars would be damage, so it is not stored at all.
        guard !mask.hasMasked else {
            let text =
                "The response contains a credential of the request, so it is not stored. Turn off 'storeResponse'"
            throw JobFailure("SECRET", text, isFinal: true)
        }
        let path = try await onOwnThread { [waiting] in
            try draft.write(waiting)
            return try draft.commit(.replace).place.path
        }
        let request = ObjectAddress(collection: collection, name: object.name, tenantID: cluster.job.tenantID)
            .request(.get, "/metadata", query: ["version": try ObjectPath(path)?.version.map { String($0) }])
        return try await cluster.send(request).member("document") ?? .null
    }
}
