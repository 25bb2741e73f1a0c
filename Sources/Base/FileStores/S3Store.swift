import Glibc
import HTTPMessages
import OutboundHTTP
import ProcessKit
import Synchronization
import XMLReading

/// A prefix in a bucket of S3, or of a compatible store that has conditional writes.
struct S3Store: FileStore {
    private static let attempts = 5
    /// By the authority that they trust. They live as long as the process.
    private static let clients = Mutex<[String?: OutboundClient]>([:])

    private let location: String
    private let endpoint: S3Endpoint
    /// Empty, or ends with a slash.
    private let prefix: String
    /// The largest file, and so the most memory that an answer can take. S3 accepts 5 GB in one request.
    private let byteLimit: Int
    /// For all attempts of a request together.
    private let timeLimit: Duration

    init(_ location: String, for use: StoreUse) throws {
        let parts = location.dropFirst("s3://".count).split(separator: "/")
        // Proxies resolve dots in a path, and would so change what was signed.
        guard let bucket = parts.first.map(String.init), bucket.percentEncoded == bucket,
            !parts.contains(where: { $0 == "." || $0 == ".." })
        else {
            throw StoreFailure("The location must be s3://BUCKET/PREFIX, not '\(location)'")
        }
        endpoint = try S3Endpoint(bucket: bucket, for: use)
        (self.location, prefix) = ("s3://" + parts.joined(separator: "/"), parts.dropFirst().map { "\($0)/" }.joined())
        // A client waits for an object.
        (byteLimit, timeLimit) = use == .objects ? (512 << 20, .seconds(120)) : (2 << 30, .seconds(600))
    }

    func prepare() {}

    func read(_ path: String) throws -> [UInt8]? { try send(.GET, path, unless: "NoSuchKey") }

    func create(_ path: String, _ content: [UInt8]) throws -> Bool {
        try send(.PUT, path, body: content, isConditional: true) != nil
    }

    func replace(_ path: String, _ content: [UInt8]) throws { _ = try send(.PUT, path, body: content) }

    func remove(_ path: String) throws { _ = try send(.DELETE, path, unless: "NoSuchKey") }

    func list(_ folder: String, page: ([String]) throws -> Void) throws {
        // Consoles make empty objects to show folders.
        try list(folder, isShallow: false) { try page($0.filter { !$0.isEmpty && !$0.hasSuffix("/") }) }
    }

    func folders(_ folder: String) throws -> [String] {
        var names: Set<String> = []
        try list(folder, isShallow: true) { names.formUnion($0.map { String($0.dropLast()) }) }
        return names.subtracting([""]).sorted()
    }

    private func list(_ folder: String, isShallow: Bool, page take: ([String]) throws -> Void) throws {
        let start = folder.isEmpty ? prefix : "\(prefix)\(folder)/"
        let (entry, field, delimiter) =
            isShallow ? ("CommonPrefixes", "Prefix", "delimiter=%2F&") : ("Contents", "Key", "")
        var token = ""
        while true {
            let next = token.isEmpty ? "" : "continuation-token=\(token.percentEncoded)&"
            let body = try send(.GET, nil, query: "\(next)\(delimiter)list-type=2&prefix=\(start.percentEncoded)")
            guard let page = Self.document(body ?? [], root: "ListBucketResult") else {
                throw StoreFailure(
                    "\(endpoint.host) did not return a list of objects. Check that it is the address of S3's API"
                )
            }
            func text(_ name: String, of element: Int = 0) -> String {
                page.child(of: element, name).map { page[$0].text } ?? ""
            }
            let keys = page.children(of: 0, entry).map { text(field, of: $0) }
            try take(keys.map { String(decoding: $0.utf8.dropFirst(start.utf8.count), as: UTF8.self) })
            let following = text("NextContinuationToken")
            if following.isEmpty, text("IsTruncated") != "true" { return }
            // A list that was cut short would pass for files that are gone.
            guard !following.isEmpty, following != token else {
                throw StoreFailure("\(endpoint.host) cut a list short. Use a store that supports ListObjectsV2")
            }
            token = following
        }
    }

    /// Repeats a request that may succeed later. A conditional write may so find its own first attempt.
    ///
    /// - Parameter file: nil for the bucket.
    /// - Returns: nil if the condition fails, or if the error has the code `expected`.
    private func send(
        _ method: RequestMethod,
        _ file: String?,
        query: String = "",
        body: [UInt8] = [],
        isConditional: Bool = false,
        unless expected: String? = nil
    ) throws -> [UInt8]? {
        let name = "'\(location)/\(file ?? "")'"
        guard body.count <= byteLimit else { throw StoreFailure("\(name) exceeds the limit of \(byteLimit >> 20) MiB") }
        let (host, bucket) = (endpoint.host, endpoint.bucketPath)
        let key = file.map { (prefix + $0).split(separator: "/").map { "/" + String($0).percentEncoded }.joined() }
        let path = key.map { bucket + $0 } ?? (bucket.isEmpty ? "/" : bucket)
        let deadline = ContinuousClock.now + timeLimit
        var reason = ""
        for attempt in 0..<Self.attempts where ContinuousClock.now < deadline {
            if attempt > 0 { usleep(UInt32.random(in: 50_000...100_000) << attempt) }
            let signed = endpoint.signer.headers(method.rawValue, host: host, path: path, query: query, body: body)
            var headers = HeaderList(signed)
            if isConditional { headers.add(name: "if-none-match", value: "*") }
            if method == .PUT { headers.add(name: "content-type", value: "application/octet-stream") }
            do {
                let target = path + (query.isEmpty ? "" : "?\(query)")
                let (status, answer) = try exchange(method, target, headers, body, deadline: deadline)
                if status / 100 == 2 { return answer }
                // The rest of an error can quote the request, with its token.
                let code = Self.document(answer, root: "Error").flatMap { error in
                    error.child(of: 0, "Code").map { String(error[$0].text.prefix(100)) }
                }
                // A missing bucket has the status of a missing file.
                if (isConditional && status == 412) || (code != nil && code == expected) { return nil }
                reason = "\(status)" + (code.map { " \($0)" } ?? "")
                guard status >= 500 || [408, 409, 429].contains(status) || code == "RequestTimeout" else { break }
            } catch {
                reason = "\(error)"
            }
        }
        throw StoreFailure("\(host) failed to \(method.rawValue) \(name): \(reason)")
    }

    private func exchange(
        _ method: RequestMethod,
        _ target: String,
        _ headers: HeaderList,
        _ body: [UInt8],
        deadline: ContinuousClock.Instant
    ) throws -> (status: Int, body: [UInt8]) {
        let client = Self.clients.withLock { [authority = endpoint.authority] clients in
            if let known = clients[authority] { return known }
            let security = ClientSecurity(authorityFiles: authority.map { [$0] } ?? [])
            let client = OutboundClient(.init(readTimeout: .seconds(60), connections: 32, security: security))
            clients[authority] = client
            return client
        }
        let url = "\(endpoint.scheme)//\(endpoint.host)\(target)"
        let request = OutboundRequest(method, url, headers: headers, body: .bytes(body))
        return try client.sendBlocking(request, until: deadline, limit: byteLimit)
    }

    private static func document(_ bytes: [UInt8], root: String) -> XMLDocument? {
        let namespaces = ["", "http://s3.amazonaws.com/doc/2006-03-01/"]
        return try? XMLReader.read(bytes, format: XMLFormat(name: "S3", root: root, rootNamespaces: namespaces))
    }
}
