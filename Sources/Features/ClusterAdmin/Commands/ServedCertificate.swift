import HTTPAPI
import Node
import ProcessKit
import SettingsFeature

/// Finds the certificate with which a data folder's server serves clients, so that a new release can try it.
enum ServedCertificate {
    /// - Parameter given: options of `serve`. They outrank those of the running server, and those that the folder
    ///   remembers.
    /// - Returns: the path of the certificate; nil if none is known.
    /// - Throws: what would stop the server's start.
    static func check(data: String, given: [String]) throws -> String? {
        let remembered = try RememberedOptions(folder: data).values
        let process = DataFolder.isLocked(data) ? DataFolder.readText("\(data)/lock").map { "/proc/\($0)" } : nil
        let running = process.flatMap { Files.text("\($0)/cmdline") }?.split(separator: "\0").map(String.init) ?? []
        let folder = process.flatMap { try? Files.absolute("\($0)/cwd") } ?? "."
        func path(_ name: String) -> String? {
            let inUse = value(of: name, in: running).map { $0.hasPrefix("/") ? $0 : "\(folder)/\($0)" }
            return value(of: name, in: given) ?? inUse ?? remembered[name]?.last
        }
        guard let certificate = path("tls-cert") else { return nil }
        _ = try ServerTLS(
            .init(
                certificate: certificate,
                key: path("tls-key") ?? certificate,
                clientAuthorities: path("tls-client-ca")
            )
        )
        return certificate
    }

    private static func value(of name: String, in arguments: [String]) -> String? {
        let words = arguments.flatMap {
            $0.hasPrefix("--") ? $0.split(separator: "=", maxSplits: 1).map(String.init) : [$0]
        }
        return zip(words, words.dropFirst()).reversed().first { $0.0 == "--\(name)" }?.1
    }
}
