import Basics
import Glibc
package import JSON
import OutboundHTTP
import ProcessKit
import Synchronization

/// An object, or with an empty name its collection, as requests name it.
package struct ObjectAddress: Sendable {
    package var collection: String
    package var name = ""
    package var tenantID: String?
    /// If set, it is a file of this job's run, which the job's lease opens.
    package var job: ActivatedJob?

    package init(collection: String, name: String = "", tenantID: String? = nil) {
        self.collection = collection
        self.name = name
        self.tenantID = tenantID
    }

    package var text: String { self.name.isEmpty ? self.collection : "\(self.collection)/\(self.name)" }

    /// - Parameter query: what is nil is left out.
    package func request(
        _ method: APIRequest.Method,
        _ action: String = "",
        query: KeyValuePairs<String, String?> = [:],
        body: JSONFields? = nil
    ) -> APIRequest {
        let scope =
            self.job.map { (key: "jobLeaseToken", value: $0.leaseToken) } ?? (key: "tenantId", value: self.tenantID)
        let pairs = ([scope] + query).compactMap { name, value in
            value.map { "\(name)=\($0.percentEncoded)" }
        }
        let (collection, name) = (self.collection.percentEncoded, self.name.percentEncoded)
        let folder = self.job.map { "/jobs/\($0.key)/files" } ?? "/objects/\(collection)"
        let path = name.isEmpty ? "/collections/\(collection)" : "\(folder)/\(name)"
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

/// Streams one object to or from a server, without holding all of it in memory.
package final class ObjectTransfer: Sendable {
    /// The options of an upload.
    package struct Terms {
        var contentType: String
        var metadata: JSONValue?
        /// The key of the version that it may replace.
        var ifMatch: String?
        var overwrites = true

        package init(contentType: String, metadata: JSONValue? = nil, ifMatch: String? = nil, overwrites: Bool = true) {
            self.contentType = contentType
            self.metadata = metadata
            self.ifMatch = ifMatch
            self.overwrites = overwrites
        }
    }

    /// A regular file as it was when a put began.
    struct Source: Equatable, Sendable {
        /// The descriptor's initial offset.
        let start: Int
        /// The size from that offset.
        let size: Int
        private let modified: [Int]

        /// Nil unless it is a regular file.
        init?(_ descriptor: Int32) {
            var facts = stat()
            guard fstat(descriptor, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else { return nil }
            self.start = max(0, lseek(descriptor, 0, SEEK_CUR))
            self.size = max(0, facts.st_size - self.start)
            self.modified = [facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec]
        }
    }

    private static let pieceBytes = 1 << 20

    private let connection: ServerConnection
    private let watch = IdleTimer()
    private let bytes = Mutex<(done: Int, total: Int?)>((0, nil))

    package init(_ connection: ServerConnection) { self.connection = connection }

    /// Like `12 of 1,024 MiB`.
    package var progress: String {
        let (done, total) = self.bytes.withLock { $0 }
        return TerminalText.grouped(done >> 20) + (total.map { " of \(TerminalText.grouped($0 >> 20))" } ?? "") + " MiB"
    }

    package static func contentType(ofFile path: String) -> String {
        let types = [
            "json": "application/json", "pdf": "application/pdf", "xml": "application/xml", "zip": "application/zip",
            "csv": "text/csv", "txt": "text/plain", "png": "image/png", "jpg": "image/jpeg",
        ]
        return types[path.split(separator: ".").last?.lowercased() ?? ""] ?? "application/octet-stream"
    }

    /// Sends what can be read from a file or a pipe. A file that changes meanwhile is not stored.
    package func put(_ request: APIRequest, _ terms: Terms, from descriptor: Int32) async throws -> JSONValue {
        let source = Source(descriptor)
        return try await self.put(request, terms, canStartOver: source != nil) {
            .stream(length: source?.size) { write in
                for try await piece in self.pieces(of: descriptor, source) { try await write(piece) }
            }
        }
    }

    /// The body of one attempt.
    ///
    /// - Parameter source: nil for a pipe.
    func pieces(of descriptor: Int32, _ source: Source?) -> AsyncThrowingStream<[UInt8], any Error> {
        // Each attempt has its own position, because the reader of an abandoned attempt may still be running.
        let position = Mutex(0)
        return AsyncThrowingStream<[UInt8], any Error>(unfolding: {
            let before = position.withLock { $0 }
            // The server has all that was announced and will store it, whatever becomes of the file now.
            if before == source?.size { return nil }
            let offset = source.map { $0.start + before }
            let piece = try await self.watch.excusing {
                try await onOwnThread { try Self.read(descriptor, at: offset) }
            }
            let done = before + piece.count
            position.withLock { $0 = done }
            self.bytes.withLock { $0 = (done, source?.size) }
            // Before the last piece goes out.
            if let source, done >= source.size || piece.isEmpty {
                guard done == source.size, Source(descriptor) == source else {
                    throw ClientFailure.usage("the file changed while it was read; try again when nothing writes to it")
                }
            }
            return piece.isEmpty ? nil : piece
        })
    }

    package func put(_ request: APIRequest, _ terms: Terms, bytes: [UInt8]) async throws -> JSONValue {
        try await self.put(request, terms, canStartOver: true) { .bytes(bytes) }
    }

    private func put(
        _ request: APIRequest,
        _ terms: Terms,
        canStartOver: Bool,
        body: () -> OutboundRequest.Body
    ) async throws -> JSONValue {
        guard (terms.contentType + (terms.ifMatch ?? "")).utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) else {
            throw ClientFailure.usage("the content type and the ETag must contain only ASCII characters")
        }
        var request = request
        request.ifMatch = terms.ifMatch
        // A healthy node may wait a minute for the disks of the others.
        request.timeout *= 3
        var fields = [("content-type", terms.contentType)]
        if let metadata = terms.metadata { fields.append(("thalweg-metadata", Self.ascii(metadata))) }
        if !terms.overwrites { fields.append(("if-none-match", "*")) }
        return try await self.connection.transfer(
            request,
            fields: fields,
            watch: self.watch,
            body: { body() },
            canStartOver: { canStartOver },
            read: { try JSONText.parse(await $0.body.collect(upTo: 1 << 20)) }
        )
    }

    /// - Parameter write: takes the content piece by piece; may block.
    package func get(
        _ request: APIRequest,
        fields: [(String, String)] = [],
        write: @escaping @Sendable ([UInt8]) throws -> Void
    )
        async throws
    {
        try await self.connection.transfer(
            request,
            fields: fields,
            watch: self.watch,
            body: { nil },
            canStartOver: { self.bytes.withLock { $0.done == 0 } },
            read: { try await self.receive($0, write) }
        )
    }

    private func receive(
        _ response: OutboundResponse,
        _ write: @escaping @Sendable ([UInt8]) throws -> Void
    ) async throws {
        self.bytes.withLock { $0 = (0, response.headers.first(name: "content-length").flatMap { Int($0) }) }
        var pending: [UInt8] = []
        func flush() async throws {
            let piece = exchange(&pending, with: [])
            try await self.watch.excusing { try await onOwnThread { try write(piece) } }
            self.bytes.withLock { $0.done += piece.count }
        }
        while let piece = try await response.body.next() {
            self.watch.noteProgress()
            pending += piece
            if pending.count >= Self.pieceBytes { try await flush() }
        }
        try await flush()
    }

    /// JSON that a header field can carry.
    private static func ascii(_ value: JSONValue) -> String {
        value.compactText.utf16.map { unit in
            unit < 0x7F
                ? String(Unicode.Scalar(UInt8(unit))) : "\\u" + String(0x10000 + Int(unit), radix: 16).dropFirst()
        }.joined()
    }

    /// - Parameter offset: nil for a pipe.
    private static func read(_ descriptor: Int32, at offset: Int?) throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: Self.pieceBytes) { space, filled in
            while true {
                let count: Int =
                    if let offset {
                        pread(descriptor, space.baseAddress, Self.pieceBytes, offset)
                    } else {
                        Glibc.read(descriptor, space.baseAddress, Self.pieceBytes)
                    }
                if count >= 0 {
                    filled = count
                    return
                }
                guard errno == EINTR else {
                    throw ClientFailure.usage("cannot read: \(SystemInfo.description(of: errno))")
                }
            }
        }
    }
}
