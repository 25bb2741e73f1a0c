import Gateway
import Identifiers
import JSON
import NIOCore
import ProcessEngine

extension Response {
    /// 200 with the JSON text that was written.
    static func json(_ writer: JSONWriter) -> Response { .bytes(writer.bytes, contentType: "application/json") }

    /// 204, done.
    static func done() -> Response { Response(status: 204) }

    static func text(_ text: String, contentType: String = "text/plain; charset=utf-8") -> Response {
        Response(status: 200, contentType: contentType, body: ByteBuffer(string: text))
    }

    static func bytes(_ bytes: [UInt8], contentType: String) -> Response {
        Response(status: 200, contentType: contentType, body: ByteBuffer(bytes: bytes))
    }

    /// Says so if the answer to a query may be older than what the cluster has acknowledged.
    ///
    /// - Parameter page: of a search; the groups that it leaves out are named.
    func answering(_ call: Call, with page: SearchPage? = nil) throws(Problem) -> Response {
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
