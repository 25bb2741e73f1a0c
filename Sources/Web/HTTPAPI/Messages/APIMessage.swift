package import JSON

/// The body of a request or response, or an object in one. Its `fields` give the route's shape and the schema in
/// OpenAPI, and the reading and writing on both sides.
package protocol APIMessage: JSONConvertible, Sendable {
    /// Its name among the components of OpenAPI; empty if the schema is written out wherever it is used.
    static var schemaName: String { get }
    /// Whether a request may have further members.
    static var isOpen: Bool { get }

    init()

    /// Visits each member, in the order of writing.
    mutating func fields(_ visitor: inout MessageVisitor)
}

extension APIMessage {
    package static var schemaName: String { "" }
    package static var isOpen: Bool { false }

    package static var shape: Shape {
        var (message, visitor) = (Self(), MessageVisitor(.describing))
        message.fields(&visitor)
        let shape = Shape.object(visitor.properties, isOpen: self.isOpen)
        return self.schemaName.isEmpty ? shape : .named(self.schemaName, shape)
    }

    /// Reads a request, and throws the `Problem` of the first member that does not fit.
    package init(request body: RequestObject) throws {
        self.init()
        var visitor = MessageVisitor(.checking(body))
        self.fields(&visitor)
        if let failure = visitor.failure { throw failure }
    }

    package init(json: JSONValue) {
        self.init()
        var visitor = MessageVisitor(.reading(json.objectValue ?? JSONObject()))
        self.fields(&visitor)
    }

    package var json: JSONValue {
        var (message, visitor) = (self, MessageVisitor(.building))
        message.fields(&visitor)
        return .object(visitor.object)
    }

    package func write(to writer: inout JSONWriter) {
        writer.beginObject()
        self.writeMembers(to: &writer)
        writer.endObject()
    }

    /// Writes into an object that is open already.
    package func writeMembers(to writer: inout JSONWriter) {
        var (message, visitor) = (self, MessageVisitor(.writing))
        swap(&writer, &visitor.writer)
        message.fields(&visitor)
        swap(&writer, &visitor.writer)
    }
}

/// A response that is nothing but a list.
package struct ItemList<Item: APIMessage>: APIMessage {
    package var items: [Item] = []

    package init() {}
    package init(_ items: [Item]) { self.items = items }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
    }
}

extension Call {
    /// The body of the request; an empty one has no members unless `isRequired`.
    package func message<Message: APIMessage>(_ type: Message.Type, isRequired: Bool = true) throws -> Message {
        try Message(request: self.object(isRequired: isRequired))
    }
}

extension Response {
    package static func message(_ message: some APIMessage, status: Int = 200) -> Response {
        var response = Response.object { message.writeMembers(to: &$0) }
        response.status = status
        return response
    }
}
