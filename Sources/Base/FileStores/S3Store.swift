import Basics
import Glibc
import OutboundHTTP
import ProcessKit
import Synchronization
import XMLReading

/// A prefix in a bucket of S3, or of a compatible store that has conditional writes.
final class S3Store: FileStore {
    /// For failures other than an outage.
    private static let attempts = 5
    /// By the authority that they trust. They live as long as the process.
    private static let clients = Mutex<[[String?]: OutboundClient]>([:])

    private let location: String
    private let endpoint: S3Endpoint
    /// Empty, or ends with a slash.
    private let prefix: String
    /// The largest file, and so the most memory that an answer can take. S3 accepts 5 GB in one request.
    private let byteLimit: Int
    /// For all attempts of a request together.
    private let timeLimit: Duration
    /// For how long a request waits for the end of an outage.
    private let patience: Duration
    private let use: StoreUse
    /// Until the store has responded, a network error is more likely a wrong address than an outage.
    private let hasResponded = Atomic(false)

    init(_ location: String, for use: StoreUse, credentials: StoreCredentials?) throws {
        let parts = location.dropFirst("s3://".count).split(separator: "/")
        // Proxies resolve dots in a path, and would so change what was signed.
        guard let bucket = parts.first.map(String.init), bucket.percentEncoded == bucket,
            !parts.contains(where: { $0 == "." || $0 == ".." })
        else {
            throw StoreFailure("The location must be s3://BUCKET/PREFIX, not '\(location)'")
        }
        endpoint = try S3Endpoint(bucket: bucket, for: use, credentials: credentials)
        (self.location, prefix) = ("s3://" + parts.joined(separator: "/"), parts.dropFirst().map { "\($0)/" }.joined())
        // A client waits for an object.
        (byteLimit, timeLimit) = use == .objects ? (512 << 20, .seconds(120)) : (2 << 30, .seconds(600))
        // The lake reports a failure, and then continues from its journal.
        patience = use == .lake ? .seconds(60) : timeLimit
        self.use = use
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

    func trial() -> (text: String, isRefusal: Bool)? {
        let (host, signer) = (endpoint.host, endpoint.signer)
        let path = endpoint.bucketPath.isEmpty ? "/" : endpoint.bucketPath
        let query = "list-type=2&max-keys=1&prefix=\(prefix.percentEncoded)"
        let content = S3Signer.describe([], isUpload: false)
        let signed = signer.headers("GET", host: host, path: path, query: query, content: content)
        do {
            let (status, body) = try exchange(
                .GET,
                "\(path)?\(query)",
                HeaderList(signed),
                [],
                deadline: .now + .seconds(10)
            )
            guard status / 100 != 2 else {
                let isList = Self.document(body, root: "ListBucketResult") != nil
                return isList ? nil : ("\(host) did not return a list of objects", true)
            }
            let secrets = [signer.secret, signer.sessionToken].compactMap { $0 }
            let refusal = S3Refusal(status: status, body: body, hiding: secrets)
            return ("\(host) failed to list '\(location)': \(refusal.text)", !refusal.isOutage && !refusal.isMishap)
        } catch {
            return ("\(host): \(error)", false)
        }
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
        let target = path + (query.isEmpty ? "" : "?\(query)")
        var content = S3Signer.describe(body, isUpload: method == .PUT)
        if isConditional { content["if-none-match"] = "*" }
        let (start, signer) = (ContinuousClock.now, endpoint.signer)
        var (failures, mishaps) = (0, 0)
        defer { if failures >= Self.attempts { StoreOutages.report(nil, of: use) } }
        while true {
            let signed = signer.headers(method.rawValue, host: host, path: path, query: query, content: content)
            let reason: String
            do {
                let (status, answer) = try exchange(
                    method,
                    target,
                    HeaderList(signed),
                    body,
                    deadline: start + timeLimit
                )
                hasResponded.store(true, ordering: .relaxed)
                if status / 100 == 2 { return answer }
                let secrets = [signer.secret, signer.sessionToken].compactMap { $0 }
                let refusal = S3Refusal(status: status, body: answer, hiding: secrets)
                // A missing bucket has the status of a missing file.
                if (isConditional && status == 412) || (expected != nil && refusal.code == expected) { return nil }
                reason = refusal.text
                if !refusal.isOutage { mishaps += refusal.isMishap ? 1 : Self.attempts }
            } catch {
                reason = "\(error)"
                if use != .backup || !hasResponded.load(ordering: .relaxed) { mishaps += 1 }
            }
            failures += 1
            let failure = "\(host) failed to \(method.rawValue) \(name): \(reason)"
            // Doubles up to about ten seconds, with jitter so that parallel requests spread out.
            let pause = UInt32.random(in: 50_000...100_000) << min(failures, 7)
            let limit = failures < Self.attempts ? timeLimit : patience
            guard mishaps < Self.attempts, .now + .microseconds(pause) < start + limit else {
                throw StoreFailure(failure)
            }
            if failures >= Self.attempts { StoreOutages.report(failure, of: use) }
            usleep(pause)
        }
    }

    private func exchange(
        _ method: RequestMethod,
        _ target: String,
        _ headers: HeaderList,
        _ body: [UInt8],
        deadline: ContinuousClock.Instant
    ) throws -> (status: Int, body: [UInt8]) {
        let client = Self.clients.withLock { [file = endpoint.authorityFile, text = endpoint.authorities] clients in
            if let known = clients[[file, text]] { return known }
            let security = ClientSecurity(authorities: text, authorityFiles: file.map { [$0] } ?? [])
            let client = OutboundClient(.init(readTimeout: .seconds(60), connections: 32, security: security))
            clients[[file, text]] = client
            return client
        }
        let url = "\(endpoint.scheme)//\(endpoint.host)\(target)"
        let request = OutboundRequest(method, url, headers: headers, body: .bytes(body))
        return try client.sendBlocking(request, until: deadline, limit: byteLimit)
    }

    static func document(_ bytes: [UInt8], root: String) -> XMLDocument? {
        let namespaces = ["", "http://s3.amazonaws.com/doc/2006-03-01/"]
        return try? XMLReader.read(bytes, format: XMLFormat(name: "S3", root: root, rootNamespaces: namespaces))
    }
}
