import Glibc
import Hashing

/// Signs requests to S3 with AWS Signature Version 4.
struct S3Signer: Sendable {
    let keyID: String
    let secret: String
    let sessionToken: String?
    let region: String

    /// The headers of a request, with its signature.
    ///
    /// - Parameters:
    ///   - path: percent-encoded.
    ///   - query: percent-encoded, and sorted by name.
    func headers(_ method: String, host: String, path: String, query: String, body: [UInt8]) -> [(String, String)] {
        var (now, parts, text) = (time(nil), tm(), [CChar](repeating: 0, count: 32))
        gmtime_r(&now, &parts)
        let length = strftime(&text, 32, "%Y%m%dT%H%M%SZ", &parts)
        let stamp = String(decoding: text[..<length].map { UInt8(bitPattern: $0) }, as: UTF8.self)
        let bodyHash = Digest.hexadecimal(Digest.of(body))
        var headers = [("host", host), ("x-amz-content-sha256", bodyHash), ("x-amz-date", stamp)]
        if let sessionToken { headers.append(("x-amz-security-token", sessionToken)) }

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
