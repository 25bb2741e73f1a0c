import Basics
package import JSON

/// Why a request got no response.
package enum HTTPFailure: Error, Hashable, CustomStringConvertible {
    /// The connection failed, so the request definitely had no effect.
    case notConnected(String)
    /// Some or all of the request was sent, but no complete response arrived.
    case noAnswer(String)

    package var description: String {
        switch self {
        case .notConnected(let reason): "not connected: \(reason)"
        case .noAnswer(let reason): "no answer: \(reason)"
        }
    }
}

package struct HTTPRequest: Sendable {
    package var method: String
    package var path: String
    package var body: [UInt8]
    package var contentType: String
    package var idempotencyKey: String?
    /// Additional header lines, without line endings.
    package var fields: [String] = []
    /// Those in the body of a deployment.
    package private(set) var files: [(name: String, content: [UInt8])] = []

    package init(
        method: String,
        path: String,
        body: [UInt8] = [],
        contentType: String = "application/json",
        idempotencyKey: String? = nil
    ) {
        self.method = method
        self.path = path
        self.body = body
        self.contentType = contentType
        self.idempotencyKey = idempotencyKey
    }

    package static func get(_ path: String) -> HTTPRequest { HTTPRequest(method: "GET", path: path) }

    package static func post(
        _ path: String,
        _ body: JSONValue = .object(JSONObject()),
        idempotencyKey: String? = nil
    ) -> HTTPRequest {
        HTTPRequest(method: "POST", path: path, body: body.serialized(), idempotencyKey: idempotencyKey)
    }

    /// - Parameter json: the body, as it is to be sent.
    package static func post(_ path: String, _ json: String, idempotencyKey: String? = nil) -> HTTPRequest {
        HTTPRequest(method: "POST", path: path, body: Array(json.utf8), idempotencyKey: idempotencyKey)
    }

    package static func patch(_ path: String, _ json: String) -> HTTPRequest {
        HTTPRequest(method: "PATCH", path: path, body: Array(json.utf8))
    }

    package static func put(_ path: String, _ body: JSONValue) -> HTTPRequest {
        HTTPRequest(method: "PUT", path: path, body: body.serialized())
    }

    package static func put(_ path: String, _ json: String) -> HTTPRequest {
        HTTPRequest(method: "PUT", path: path, body: Array(json.utf8))
    }

    /// A deployment of one model.
    package static func deployment(_ name: String, _ model: String) -> HTTPRequest {
        Self.deployment([(name, Array(model.utf8))])
    }

    /// A deployment of files, as `multipart/form-data`.
    package static func deployment(_ files: [(name: String, content: [UInt8])]) -> HTTPRequest {
        var form = MultipartWriter(boundary: "thalweg-part")
        for file in files { form.add("resources", filename: file.name, file.content) }
        var request = HTTPRequest(method: "POST", path: "/v2/deployments", body: form.finish())
        request.contentType = form.contentType
        request.files = files
        return request
    }

    package func bytes(_ address: HTTPAddress) -> [UInt8] {
        var head =
            "\(self.method) \(self.path) HTTP/1.1\r\nHost: \(address.host):\(address.port)\r\n"
            + "Accept: application/json\r\n"
        if !self.body.isEmpty || self.method != "GET" {
            head += "Content-Type: \(self.contentType)\r\nContent-Length: \(self.body.count)\r\n"
        }
        if let key = self.idempotencyKey { head += "Idempotency-Key: \(key)\r\n" }
        for field in self.fields { head += field + "\r\n" }
        return Array((head + "\r\n").utf8) + self.body
    }
}

/// An HTTP response.
package struct HTTPReply: Sendable, CustomStringConvertible {
    package var status: Int
    /// Their names in lower case.
    package var headers: [(name: String, value: String)]
    package var body: [UInt8]

    package init(status: Int, headers: [(name: String, value: String)] = [], body: [UInt8] = []) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    package var isSuccess: Bool { (200..<300).contains(self.status) }
    package var text: String { String(decoding: self.body, as: UTF8.self) }
    package var description: String { "\(self.status) \(String(decoding: self.body.prefix(2_000), as: UTF8.self))" }

    /// The body as JSON; null if it is not valid JSON.
    package var json: JSONValue { (try? JSONParser.parse(self.body)) ?? .null }

    package func header(_ name: String) -> String? { self.headers.first { $0.name == name.lowercased() }?.value }
}

extension JSONValue {
    /// The member of an object, null when there is none.
    package subscript(name: String) -> JSONValue { self.objectValue?[name] ?? .null }

    /// A member's string value; empty if it is not a string.
    package func text(_ name: String) -> String { self[name].stringValue ?? "" }

    /// A member's integer value, which may be written as a string.
    package func integer(_ name: String) -> Int64? {
        self[name].int64Value ?? self[name].stringValue.flatMap { Int64($0) }
    }
}
