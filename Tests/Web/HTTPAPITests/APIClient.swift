import Testing

/// The name of a header field, in any case.
struct FieldName: Hashable {
    let text: String

    init(_ text: some StringProtocol) { self.text = text.lowercased() }

    static let acceptEncoding = Self("Accept-Encoding")
    static let allow = Self("Allow")
    static let cacheControl = Self("Cache-Control")
    static let contentEncoding = Self("Content-Encoding")
    static let contentLength = Self("Content-Length")
    static let contentSecurityPolicy = Self("Content-Security-Policy")
    static let contentType = Self("Content-Type")
    static let eTag = Self("ETag")
    static let ifNoneMatch = Self("If-None-Match")
    static let origin = Self("Origin")
    static let vary = Self("Vary")
    static let xContentTypeOptions = Self("X-Content-Type-Options")
}

typealias Fields = [FieldName: String]

/// Sends requests one after the other over one connection.
struct APIClient: Sendable {
    let server: TestServer
    private let socket: TestSocket

    init(server: TestServer) async throws {
        self.server = server
        self.socket = try await TestSocket(port: server.port)
    }

    func close() { self.socket.close() }

    func send(
        _ method: String,
        _ path: String,
        _ body: String? = nil,
        headers: Fields = [.contentType: "application/json"]
    ) async throws -> Reply {
        try await self.send(method, path, bytes: body.map { Array($0.utf8) }, headers: headers)
    }

    func send(_ method: String, _ path: String, bytes: [UInt8]?, headers: Fields) async throws -> Reply {
        var fields = headers
        if let bytes { fields[.contentLength] = "\(bytes.count)" }
        let lines = ["\(method) \(path) HTTP/1.1", "Host: localhost"] + fields.map { "\($0.text): \($1)" }
        try await self.socket.send((lines.joined(separator: "\r\n") + "\r\n\r\n").utf8 + (bytes ?? []))
        return try await self.receive(hasBody: method != "HEAD")
    }

    private func receive(hasBody: Bool) async throws -> Reply {
        let separator = Array("\r\n\r\n".utf8)
        var bytes: [UInt8] = []
        while !bytes.contains(separator) { bytes += try #require(await self.socket.receive()) }
        let end = try #require(bytes.firstRange(of: separator))
        let lines = String(decoding: bytes[..<end.lowerBound], as: UTF8.self).split(separator: "\r\n")
        let status = try #require(Int(lines[0].split(separator: " ")[1]))
        var reply = Reply(status: status, headers: [:], body: Array(bytes[end.upperBound...]))
        for line in lines.dropFirst() {
            let name = line.prefix { $0 != ":" }
            let values = [reply.headers[FieldName(name)], String(line.dropFirst(name.count + 2))]
            reply.headers[FieldName(name)] = values.compactMap(\.self).joined(separator: ", ")
        }
        let length = hasBody ? reply.headers[.contentLength].flatMap { Int($0) } ?? 0 : 0
        while reply.body.count < length { reply.body += try #require(await self.socket.receive()) }
        #expect(reply.body.count == length)
        return reply
    }
}
