import Basics
import Glibc

/// Signs requests to S3 with AWS Signature Version 4.
struct S3Signer: Sendable {
    let keyID: String
    let secret: String
    let sessionToken: String?
    let region: String

    /// The headers that describe a body. A bucket with Object Lock refuses an upload without a checksum.
    static func describe(_ body: [UInt8], isUpload: Bool) -> [String: String] {
        let hash = Digest.of(body)
        var headers = ["x-amz-content-sha256": Digest.hexadecimal(hash)]
        guard isUpload else { return headers }
        headers["content-type"] = "application/octet-stream"
        // Every compatible store knows Content-MD5, but OpenSSL in FIPS mode does not.
        if let md5 = Digest.ofStream(by: "md5", { $0(body[...]) }) {
            headers["content-md5"] = Base64.encode(md5)
        } else {
            headers["x-amz-sdk-checksum-algorithm"] = "SHA256"
            headers["x-amz-checksum-sha256"] = Base64.encode(hash)
        }
        return headers
    }

    /// The headers of a request, with its signature.
    ///
    /// - Parameters:
    ///   - path: percent-encoded.
    ///   - query: percent-encoded, and sorted by name.
    ///   - content: the headers of `describe`, and any others, with names in lower case.
    func headers(_ method: String, host: String, path: String, query: String, content: [String: String])
        -> [(String, String)]
    {
        let now = DateTime.text(Int64(time(nil)) * 1_000)
        let stamp = String(now.prefix(19)).filter { $0 != "-" && $0 != ":" } + "Z"
        let bodyHash = content["x-amz-content-sha256"] ?? ""
        var all = content.merging(["host": host, "x-amz-date": stamp]) { $1 }
        all["x-amz-security-token"] = sessionToken
        let headers = all.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }

        let names = headers.map(\.0).joined(separator: ";")
        let request = [method, path, query, headers.map { "\($0):\($1)\n" }.joined(), names, bodyHash]
        let requestHash = Digest.hexadecimal(Digest.of(Array(request.joined(separator: "\n").utf8)))
        let steps = [String(stamp.prefix(8)), region, "s3", "aws4_request"]
        let scope = steps.joined(separator: "/")
        let signature = (steps + ["AWS4-HMAC-SHA256\n\(stamp)\n\(scope)\n\(requestHash)"])
            .reduce(Array("AWS4\(secret)".utf8)) { Digest.signature(of: Array($1.utf8), key: $0) }
        let fields = "Credential=\(keyID)/\(scope), SignedHeaders=\(names), Signature=\(Digest.hexadecimal(signature))"
        return headers + [("authorization", "AWS4-HMAC-SHA256 \(fields)")]
    }
}
