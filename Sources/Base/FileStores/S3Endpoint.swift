import ProcessKit

/// Where a bucket is and how to sign for it, from the variables of its use or else from the `AWS_` ones.
struct S3Endpoint: Sendable {
    let signer: S3Signer
    let scheme: String
    let host: String
    /// Empty where the host names the bucket.
    let bucketPath: String
    /// A PEM file that is trusted beside the system's certificates.
    let authorityFile: String?
    /// The same as text.
    let authorities: String?

    static func environment(_ name: String) -> String? {
        SystemText.environment(name).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// - Parameter credentials: replace the variables.
    init(bucket: String, for use: StoreUse, credentials: StoreCredentials?) throws {
        func variable(_ name: String) -> String? { credentials.map { $0.values[name] } ?? Self.environment(name) }
        func first(_ names: String...) -> (name: String, value: String)? {
            names.compactMap { name in variable(name).map { (name, $0) } }.first
        }
        let own = use.rawValue
        // The parts of a credential never come from two sources.
        let source = first("\(own)ACCESS_KEY_ID", "\(own)SECRET_ACCESS_KEY") == nil ? "AWS_" : own
        guard let keyID = variable("\(source)ACCESS_KEY_ID"), let secret = variable("\(source)SECRET_ACCESS_KEY") else {
            let (name, prefix) = (bucket.isEmpty ? "" : " '\(bucket)'", use == .backup ? own : source)
            throw StoreFailure(
                "The bucket\(name) needs credentials. Set \(prefix)ACCESS_KEY_ID and \(prefix)SECRET_ACCESS_KEY"
            )
        }
        let region = first("\(own)REGION", "AWS_REGION", "AWS_DEFAULT_REGION")?.value ?? "us-east-1"
        signer = S3Signer(
            keyID: keyID,
            secret: secret,
            sessionToken: variable("\(source)SESSION_TOKEN"),
            region: region
        )
        let bundle = first("\(own)CA_BUNDLE", "AWS_CA_BUNDLE")
        if let bundle, Files.contents(bundle.value, limit: 1) == nil {
            throw StoreFailure("'\(bundle.value)' cannot be read. Set \(bundle.name) to a PEM file")
        }
        (authorityFile, authorities) = (bundle?.value, credentials?.authorities)
        if let endpoint = first("\(own)ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") {
            let words = endpoint.value.split(separator: "/").map(String.init)
            guard words.count == 2, ["http:", "https:"].contains(words[0]), !words[1].contains("@") else {
                throw StoreFailure("\(endpoint.name) must be an address like https://s3.example.com:9000")
            }
            (scheme, host, bucketPath) = (words[0], words[1], "/\(bucket)")
        } else if bucket.contains(".") {
            // Amazon's certificate does not cover such a name as part of the host.
            (scheme, host, bucketPath) = ("https:", "s3.\(region).amazonaws.com", "/\(bucket)")
        } else {
            (scheme, host, bucketPath) = ("https:", "\(bucket).s3.\(region).amazonaws.com", "")
        }
    }
}
