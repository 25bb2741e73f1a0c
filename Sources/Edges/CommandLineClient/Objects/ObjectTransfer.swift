import AsyncHTTPClient
import BuiltInJobs
import Glibc
import JSON
import NIOCore
import NIOHTTP1
import ProcessKit
import Synchronization

/// An object, or with an empty name its collection, as requests name it.
struct ObjectAddress: Sendable {
    var collection: String
    var name = ""
    var tenantID: String?

    var text: String { self.name.isEmpty ? self.collection : "\(self.collection)/\(self.name)" }

    /// - Parameter query: what is nil is left out.
    func request(
        _ method: APIRequest.Method,
        _ action: String = "",
        query: KeyValuePairs<String, String?> = [:],
        body: JSONFields? = nil
    ) -> APIRequest {
        let pairs = ([(key: "tenantId", value: self.tenantID)] + query).compactMap { name, value in
            value.map { "\(name)=\($0.percentEncoded)" }
        }
        let (collection, name) = (self.collection.percentEncoded, self.name.percentEncoded)
        let path = name.isEmpty ? "/collections/\(collection)" : "/objects/\(collection)/\(name)"
        return APIRequest(
            method: method,
            root: APIRequest.ownRoot,
            path: path + action + (pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&")),
            body: body.map { .json($0.value) } ?? .none,
            isForAllTenants: true,
            subject: "\(self.name.isEmpty ? "collection" : "object") \(TerminalText.sanitized(self.text))"
        )
    }
}

/// One object on its way to or from a server, never whole in memory.
final class ObjectTransfer: Sendable {
    /// What a put says beside the content.
    struct Terms {
        var contentType: String
        var metadata: JSONValue?
        /// The key of the version that it may replace.
        var ifMatch: String?
        var overwrites = true
    }

    private static let pieceBytes = 1 << 20

    private let connection: ServerConnection
    private let bytes = Mutex<(done: Int, total: Int?)>((0, nil))

    init(_ connection: ServerConnection) { self.connection = connection }

    /// Like `12 of 1,024 MiB`.
    var progress: String {
        let (done, total) = self.bytes.withLock { $0 }
        return TerminalText.grouped(done >> 20) + (total.map { " of \(TerminalText.grouped($0 >> 20))" } ?? "") + " MiB"
    }

    static func contentType(ofFile path: String) -> String {
        let types = [
            "json": "application/json", "pdf": "application/pdf", "xml": "application/xml", "zip": "application/zip",
            "csv": "text/csv", "txt": "text/plain", "png": "image/png", "jpg": "image/jpeg",
        ]
        return types[path.split(separator: ".").last?.lowercased() ?? ""] ?? "application/octet-stream"
    }

    /// Sends what can be read from a file or a pipe. A file that changes meanwhile is not stored.
    func put(_ request: APIRequest, _ terms: Terms, from descriptor: Int32) async throws -> JSONValue {
        let first = Self.facts(descriptor)
        let size = first.map { $0.size - max(0, lseek(descriptor, 0, SEEK_CUR)) }
        self.bytes.withLock { $0 = (0, size) }
        let pieces = AsyncThrowingStream<ByteBuffer, any Error> {
            let piece = try await onOwnThread { try Self.read(descriptor) }
            let done = self.bytes.withLock {
                $0.done += piece.readableBytes; return $0.done
            }
            // Before the last piece goes out: with that the server would have all that was announced.
            if let size, let first, done >= size || piece.readableBytes == 0 {
                guard done == size, Self.facts(descriptor).map({ $0 == first }) == true else {
                    throw ClientFailure.usage("the file changed while it was read")
                }
            }
            return piece.readableBytes == 0 ? nil : piece
        }
        return try await self.put(request, terms, .stream(pieces, length: size.map { .known(Int64($0)) } ?? .unknown))
    }

    func put(_ request: APIRequest, _ terms: Terms, bytes: [UInt8]) async throws -> JSONValue {
        try await self.put(request, terms, .bytes(ByteBuffer(bytes: bytes)))
    }

    private func put(_ request: APIRequest, _ terms: Terms, _ body: HTTPClientRequest.Body) async throws -> JSONValue {
        guard (terms.contentType + (terms.ifMatch ?? "")).utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) else {
            throw ClientFailure.usage("Expected nothing but ASCII in a content type and an ETag")
        }
        var fields = [("content-type", terms.contentType)]
        if let metadata = terms.metadata { fields.append(("thalweg-metadata", Self.ascii(metadata))) }
        if let key = terms.ifMatch { fields.append(("if-match", "\"\(key.filter { $0 != "\"" })\"")) }
        if !terms.overwrites { fields.append(("if-none-match", "*")) }
        return try await self.connection.transfer(request, fields: fields, body: body) { response in
            try JSONText.parse(Array(try await response.body.collect(upTo: 1 << 20).readableBytesView))
        }
    }

    /// - Parameter write: takes the content piece by piece; may block.
    func get(
        _ request: APIRequest,
        fields: [(String, String)] = [],
        write: @escaping @Sendable ([UInt8]) throws -> Void
    )
        async throws
    {
        try await self.connection.transfer(request, fields: fields) { response in
            self.bytes.withLock { $0 = (0, response.headers.first(name: "content-length").flatMap { Int($0) }) }
            var pending: [UInt8] = []
            func flush() async throws {
                let piece = exchange(&pending, with: [])
                try await onOwnThread { try write(piece) }
                self.bytes.withLock { $0.done += piece.count }
            }
            for try await piece in response.body {
                piece.withUnsafeReadableBytes { pending += $0.assumingMemoryBound(to: UInt8.self) }
                if pending.count >= Self.pieceBytes { try await flush() }
            }
            try await flush()
        }
    }

    /// JSON that a header field can carry.
    private static func ascii(_ value: JSONValue) -> String {
        value.compactText.utf16.map { unit in
            unit < 0x7F
                ? String(Unicode.Scalar(UInt8(unit))) : "\\u" + String(0x10000 + Int(unit), radix: 16).dropFirst()
        }.joined()
    }

    /// Nil for what is no regular file.
    private static func facts(_ descriptor: Int32) -> (size: Int, seconds: Int, nanoseconds: Int)? {
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else { return nil }
        return (facts.st_size, facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec)
    }

    private static func read(_ descriptor: Int32) throws -> ByteBuffer {
        var piece = ByteBuffer()
        try piece.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.pieceBytes) { space in
            while true {
                let count = Glibc.read(descriptor, space.baseAddress, Self.pieceBytes)
                if count >= 0 { return count }
                guard errno == EINTR else {
                    throw ClientFailure.usage("cannot read: \(SystemText.description(of: errno))")
                }
            }
        }
        return piece
    }
}
