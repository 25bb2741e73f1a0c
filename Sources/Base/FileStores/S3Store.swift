import AsyncHTTPClient
import Glibc
import NIOCore
import NIOHTTP1
import OutboundHTTP
import ProcessKit
import XMLReading

/// A prefix in a bucket of S3, or of a compatible store that has conditional writes.
struct S3Store: FileStore {
    private static let attempts = 3
    private static let client = RoutingClient(.outbound(readTimeout: .seconds(60)))

    private let location: String
    private let signer: S3Signer
    private let scheme: String
    private let host: String
    /// Empty where the host names the bucket.
    private let bucketPath: String
    /// Empty, or ends with a slash.
    private let prefix: String

    init(_ location: String, environment: (String) -> String?) throws {
        func variable(_ names: String...) -> String? { names.compactMap(environment).first { !$0.isEmpty } }
        let parts = location.dropFirst("s3://".count).split(separator: "/")
        guard let bucket = parts.first.map(String.init), bucket.percentEncoded == bucket else {
            throw StoreFailure("The location must be s3://BUCKET/PREFIX, not '\(location)'")
        }
        guard let keyID = variable("AWS_ACCESS_KEY_ID"), let secret = variable("AWS_SECRET_ACCESS_KEY") else {
            throw StoreFailure("'\(location)' needs credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
        }
        let region = variable("AWS_REGION", "AWS_DEFAULT_REGION") ?? "us-east-1"
        signer = S3Signer(keyID: keyID, secret: secret, sessionToken: variable("AWS_SESSION_TOKEN"), region: region)
        (self.location, prefix) = (location, parts.dropFirst().map { "\($0)/" }.joined())
        if let endpoint = variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") {
            let words = endpoint.split(separator: "/").map(String.init)
            guard words.count == 2, ["http:", "https:"].contains(words[0]), !words[1].contains("@") else {
                throw StoreFailure("AWS_ENDPOINT_URL must be an address like https://s3.example.com:9000")
            }
            (scheme, host, bucketPath) = (words[0], words[1], "/\(bucket)")
        } else if bucket.contains(".") {
            // Amazon's certificate does not cover such a name as part of the host.
            (scheme, host, bucketPath) = ("https:", "s3.\(region).amazonaws.com", "/\(bucket)")
        } else {
            (scheme, host, bucketPath) = ("https:", "\(bucket).s3.\(region).amazonaws.com", "")
        }
    }

    func prepare() {}

    func read(_ path: String) throws -> [UInt8]? {
        let (status, body) = try send(.GET, path, accepting: [404])
        return status == 404 ? nil : body
    }

    func create(_ path: String, _ content: [UInt8]) throws -> Bool {
        try send(.PUT, path, body: content, isConditional: true, accepting: [412]).status != 412
    }

    func replace(_ path: String, _ content: [UInt8]) throws { _ = try send(.PUT, path, body: content) }

    func remove(_ path: String) throws { _ = try send(.DELETE, path, accepting: [404]) }

    func list(_ folder: String) throws -> [String] {
        let start = "\(prefix)\(folder)/"
        var (names, token) = ([String](), String?.none)
        repeat {
            let next = token.map { "continuation-token=\($0.percentEncoded)&" } ?? ""
            let body = try send(.GET, nil, query: "\(next)list-type=2&prefix=\(start.percentEncoded)").body
            guard let page = Self.document(body, root: "ListBucketResult") else {
                throw StoreFailure("\(host) did not return a list of objects. Check that it is the address of S3's API")
            }
            for key in page.children(of: 0, "Contents").compactMap({ page.child(of: $0, "Key") }) {
                names.append(String(decoding: page[key].text.utf8.dropFirst(start.utf8.count), as: UTF8.self))
            }
            token = page.child(of: 0, "NextContinuationToken").map { page[$0].text }
        } while token?.isEmpty == false
        // Consoles make empty objects to show folders.
        return names.filter { !$0.isEmpty && !$0.hasSuffix("/") }.sorted()
    }

    /// Repeats a request that may succeed later. A conditional write may so find its own first attempt.
    ///
    /// - Parameter file: nil for the bucket.
    private func send(
        _ method: HTTPMethod,
        _ file: String?,
        query: String = "",
        body: [UInt8] = [],
        isConditional: Bool = false,
        accepting: Set<UInt> = []
    ) throws -> (status: UInt, body: [UInt8]) {
        let key = file.map { (prefix + $0).split(separator: "/").map { "/" + String($0).percentEncoded }.joined() }
        let path = key.map { bucketPath + $0 } ?? (bucketPath.isEmpty ? "/" : bucketPath)
        var reason = ""
        for attempt in 0..<Self.attempts {
            usleep(UInt32(attempt) * 200_000)
            var headers = HTTPHeaders(signer.headers(method.rawValue, host: host, path: path, query: query, body: body))
            if isConditional { headers.add(name: "if-none-match", value: "*") }
            if method == .PUT { headers.add(name: "content-type", value: "application/octet-stream") }
            do {
                var url = "\(scheme)//\(host)\(path)" + (query.isEmpty ? "" : "?\(query)")
                let (client, _) = try Self.client.route(&url, &headers)
                let content: HTTPClient.Body? = method == .PUT ? .byteBuffer(ByteBuffer(bytes: body)) : nil
                let request = try HTTPClient.Request(url: url, method: method, headers: headers, body: content)
                let response = try client.execute(request: request, deadline: .now() + .minutes(10)).wait()
                let (status, answer) = (response.status.code, response.body.map { Array($0.readableBytesView) } ?? [])
                if status / 100 == 2 || accepting.contains(status) { return (status, answer) }
                // The rest of an error can quote the request, with its token.
                let code = Self.document(answer, root: "Error").flatMap { error in
                    error.child(of: 0, "Code").map { " " + error[$0].text.prefix(100) }
                }
                reason = "\(status)\(code ?? "")"
                guard status >= 500 || status == 409 || status == 429 else { break }
            } catch {
                reason = "\(error)"
            }
        }
        throw StoreFailure("\(host) failed to \(method.rawValue) '\(location)/\(file ?? "")': \(reason)")
    }

    private static func document(_ bytes: [UInt8], root: String) -> XMLDocument? {
        let namespaces = ["", "http://s3.amazonaws.com/doc/2006-03-01/"]
        return try? XMLReader.read(bytes, format: XMLFormat(name: "S3", root: root, rootNamespaces: namespaces))
    }
}
