import Basics
import Gateway
package import JSON
package import StateMachine

extension Response {
    /// 200 with the JSON text that was written.
    package static func json(_ writer: JSONWriter) -> Response { .written(writer.bytes) }

    private static func written(_ json: [UInt8]) -> Response {
        var response = Response.bytes(json, contentType: "application/json")
        response.isWrittenJSON = true
        return response
    }

    /// 200 with a JSON object of these members.
    package static func object(_ members: (inout JSONWriter) throws -> Void) rethrows -> Response {
        var writer = JSONWriter()
        writer.beginObject()
        try members(&writer)
        writer.endObject()
        return .json(writer)
    }

    package static func json(_ value: JSONValue) -> Response { .written(value.serialized()) }

    /// A stream of server-sent events, which neither browsers nor proxies may cache.
    package static func events(_ feed: @escaping @Sendable (_ write: FeedWriter) async -> Void) -> Response {
        var response = Response(status: 200, contentType: "text/event-stream", fields: [("X-Accel-Buffering", "no")])
        response.feed = feed
        return response
    }

    package static func item(_ row: ViewRow, _ view: View, status: Int = 200) -> Response {
        var writer = JSONWriter()
        RowWriter.write(row, SearchSchema.of(view), .other, to: &writer)
        var response = Response.json(writer)
        response.status = status
        return response
    }

    /// 204 No Content.
    package static func done() -> Response { Response(status: 204) }

    package static func text(_ text: String, contentType: String = "text/plain; charset=utf-8") -> Response {
        Response(status: 200, contentType: contentType, body: Array(text.utf8))
    }

    package static func bytes(_ bytes: [UInt8], contentType: String) -> Response {
        Response(status: 200, contentType: contentType, body: bytes)
    }

    /// Adds a header if the response may be stale.
    ///
    /// - Parameter page: a search result, whose missing groups are listed too.
    package func answering(_ call: Call, with page: SearchPage? = nil) throws(Problem) -> Response {
        guard try call.consistency() == .stale else { return self }
        var response = self
        response.fields.append(("Thalweg-Consistency", "stale"))
        if let missing = page?.missingGroups, !missing.isEmpty {
            let numbers = missing.sorted().map { String($0.rawValue) }
            response.fields.append(("Thalweg-Missing-Groups", numbers.joined(separator: ",")))
        }
        return response
    }
}
