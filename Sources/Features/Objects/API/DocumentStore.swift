import Authentication
package import HTTPAPI
package import JSON
import Objects

/// A collection of documents, for the routes of other features. The caller's permissions on it are checked.
package struct DocumentStore: Sendable {
    private let collection: String
    private let tenantID: String

    package init(collection: String, tenantID: String) { (self.collection, self.tenantID) = (collection, tenantID) }

    /// Stores the part `file` of the request, and responds with its reference.
    package func upload(_ call: Call) async throws -> Response {
        try await DocumentRoutes.upload(call, into: self.name("-"))
    }

    /// Stores each part of a buffered multipart request that has a file name, and returns their references.
    package func storeFiles(of call: Call) async throws -> [JSONValue] {
        let parts = try PartReader(BodyReader(call.request), contentType: call.request.header("Content-Type"))
        let intake = try await ObjectIntake(call, collection: self.collection, tenantID: self.tenantID)
        var commands: [StoreObject] = []
        while let head = try await parts.next() {
            guard let fileName = head.fileName, !fileName.isEmpty else {
                try await parts.read(.max) { _ in }
                continue
            }
            var command = try await intake.read(parts, contentType: head.contentType, isStrict: false)
            command.draft.name = self.name(SecretHash.randomText(bytes: 16))
            command.condition = WriteCondition(exists: false)
            try DocumentOrigin(fileName: fileName, processID: nil, instance: nil).note(in: &command.draft)
            commands.append(command)
        }
        var references: [JSONValue] = []
        for command in commands {
            references.append(try Self.reference(to: FoundObject(row: await intake.commit(command).viewRow)))
        }
        return references
    }

    package func download(_ id: String, _ call: Call) async throws -> Response {
        try await call.content(of: call.object(self.name(id)))
    }

    package func reference(to id: String, _ call: Call) async throws -> JSONValue {
        try Self.reference(to: await call.object(self.name(id)))
    }

    private static func reference(to object: FoundObject) throws -> JSONValue {
        var writer = JSONWriter()
        DocumentRoutes.write(object, to: &writer)
        return try JSONParser.parse(writer.bytes)
    }

    private func name(_ id: String) -> ObjectName { ObjectName(id, in: self.collection, tenantID: self.tenantID) }
}
