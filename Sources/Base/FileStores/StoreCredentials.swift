import ProcessKit
import Synchronization

/// How to reach a bucket, as one text that a cluster can keep: lines like `REGION=eu-west-1`, and then perhaps the
/// certificates of further authorities. It replaces all variables of its use, so that no key goes to another store.
package struct StoreCredentials: Sendable {
    private static let required = ["ACCESS_KEY_ID", "SECRET_ACCESS_KEY"]
    private static let endings = required + ["SESSION_TOKEN", "ENDPOINT_URL", "REGION"]
    private static let chosen = Mutex<[StoreUse: StoreCredentials]>([:])

    package let text: String
    /// By the variable's name.
    private(set) var values: [String: String] = [:]
    /// In PEM.
    let authorities: String?

    /// A name may have the prefix of its use. No error quotes the text.
    package init(_ text: String, for use: StoreUse) throws {
        self.text = text
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let end = lines.firstIndex { $0.hasPrefix("-----BEGIN") } ?? lines.endIndex
        authorities = end < lines.endIndex ? lines[end...].joined(separator: "\n") + "\n" : nil
        for (place, line) in lines[..<end].enumerated() where !line.isEmpty && line.first != "#" {
            let parts = line.trimmingPrefix(use.rawValue).split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, Self.endings.contains(parts[0]) else {
                let names = Self.endings.joined(separator: ", ")
                throw StoreFailure("Line \(place + 1) of the credentials must be NAME=VALUE, with one of \(names)")
            }
            values[use.rawValue + parts[0]] = parts[1]
        }
        if let name = Self.required.first(where: { values[use.rawValue + $0] == nil }) {
            throw StoreFailure("The credentials lack \(name). Add that line")
        }
    }

    /// Those of this process's variables. Nil unless the use has a key of its own, since the `AWS_` one may be a
    /// person's.
    package init?(ofEnvironmentFor use: StoreUse) throws {
        guard Self.required.contains(where: { S3Endpoint.environment(use.rawValue + $0) != nil }) else { return nil }
        let endpoint = try S3Endpoint(bucket: "", for: use, credentials: nil)
        let signer = endpoint.signer
        let address = endpoint.bucketPath.isEmpty ? nil : "\(endpoint.scheme)//\(endpoint.host)"
        let values = [signer.keyID, signer.secret, signer.sessionToken, address, signer.region]
        let lines = zip(Self.endings, values).compactMap { name, value in value.map { "\(name)=\($0)\n" } }
        let bundle = endpoint.authorityFile.flatMap(Files.text) ?? ""
        let start = bundle.firstRange(of: "-----BEGIN")?.lowerBound ?? bundle.startIndex
        try self.init(lines.joined() + bundle[start...], for: use)
    }

    /// Makes the stores of this process use them from now on.
    package func choose(for use: StoreUse) { Self.chosen.withLock { $0[use] = self } }

    /// The variables that pass the chosen ones on to a child. This process does not set them, or jobs would get them.
    package static func environment(for use: StoreUse) -> [String: String] {
        chosen.withLock { $0[use] }.map { [variable(for: use): $0.text] } ?? [:]
    }

    /// Nil if the ordinary variables count.
    static func current(for use: StoreUse) throws -> StoreCredentials? {
        try chosen.withLock { $0[use] } ?? S3Endpoint.environment(variable(for: use)).map { try Self($0, for: use) }
    }

    private static func variable(for use: StoreUse) -> String { use.rawValue + "STORED_CREDENTIALS" }
}
