import Glibc
import JSON
import JobKit
import ProcessKit
import System

/// How a connection checks its server. Unless it says otherwise, a server on another machine must be verified.
package struct ConnectionSecurity {
    /// An `sslmode` of PostgreSQL.
    let mode: String
    /// The SHA-256 of the only certificate that is accepted, as `ServerCertificate` has it.
    let fingerprint: String?
    private let connection: Connection
    private let host: String

    var verifies: Bool { mode.hasPrefix("verify") }

    init(_ connection: Connection, host: String) {
        let settings = connection.settings
        let isExempt = Self.isLoopback(host) && settings["ca"] == nil && settings["fingerprint"] == nil
        mode = settings["sslmode"] ?? (isExempt ? "prefer" : "verify-full")
        fingerprint = settings["fingerprint"].map(Self.digits)
        (self.connection, self.host) = (connection, host)
    }

    /// Goes by the text, because what another name stands for is up to its owner.
    package static func isLoopback(_ host: String) -> Bool {
        ["localhost", "::1", "[::1]"].contains(host.lowercased())
            || host.hasPrefix("127.") && SocketAddress.number(host) != nil
    }

    private static func digits(_ fingerprint: String) -> String { fingerprint.lowercased().filter { $0 != ":" } }

    static func problem(in settings: JSONObject, modes: [String]) -> String? {
        let mode = settings["sslmode"]?.stringValue
        if let mode, !modes.contains(mode) {
            return "The setting 'sslmode' must be one of \(modes.joined(separator: ", "))"
        }
        let anchors = ["ca", "fingerprint"].filter { settings[$0] != nil }
        if anchors.count > 1 { return "The settings 'ca' and 'fingerprint' exclude each other. Remove one" }
        if let name = anchors.first, mode?.hasPrefix("verify") == false {
            return "The setting '\(name)' has no effect with this 'sslmode'. Remove 'sslmode'"
        }
        guard let text = settings["fingerprint"]?.stringValue.map(digits) else { return nil }
        return text.utf8.count == 64 && text.allSatisfy(\.isHexDigit)
            ? nil : "The setting 'fingerprint' must be a certificate's SHA-256, in 64 hexadecimal digits"
    }

    /// Nil unless the server's certificate must come from an authority.
    func authorities(_ allowances: Allowances) throws -> AuthorityFile? {
        verifies && fingerprint == nil ? try AuthorityFile(ca: connection.settings["ca"], allowances) : nil
    }

    // MARK: Failures

    var missingTLS: JobFailure {
        let text =
            "The server \(quoted(host)) offers no TLS. Turn TLS on there. "
            + "To send the password and the data unencrypted instead, set sslmode=prefer"
        return JobFailure("UNTRUSTED", text, isFinal: true)
    }

    /// Throws unless this is the certificate that `fingerprint` names.
    func check(_ certificate: ServerCertificate?, _ context: JobContext) throws {
        guard certificate?.fingerprint != fingerprint else { return }
        throw distrust(of: certificate, "it is not the one that the setting 'fingerprint' names", context)
    }

    /// Says what to do about a login that has failed at TLS. libpq and libmariadb have no codes for the causes.
    ///
    /// - Parameter certificate: asks the server for it, without logging in.
    func explaining(_ error: DatabaseError, _ context: JobContext, certificate: () -> ServerCertificate?) -> any Error {
        func mentions(_ words: String) -> Bool { error.message.lowercased().firstRange(of: words) != nil }
        guard error.kind == .connectionLost else { return error }
        if mentions("server does not support") { return missingTLS }
        guard verifies, mentions("certificate"), let found = certificate(), found.fingerprint != fingerprint else {
            return error
        }
        return distrust(of: found, error.message, context)
    }

    private func distrust(of certificate: ServerCertificate?, _ reason: String, _ context: JobContext) -> JobFailure {
        var text = "The certificate of \(quoted(host)) is not trusted: \(reason)"
        if let shown = certificate?.shownFingerprint {
            text += ". Its SHA-256 fingerprint is \(shown)"
            // The connection of a connector's task is not stored.
            if !connection.name.isEmpty {
                let tenant = context.tenantID.flatMap { $0 == "<default>" ? nil : " --tenant \($0)" } ?? ""
                text += ". Set 'ca' to its issuer, or compare the fingerprint with the server's own and run: "
                text += "thalweg connections trust \(connection.name) \(shown)\(tenant)"
            }
        }
        return JobFailure("UNTRUSTED", text, isFinal: true)
    }
}

/// The certificates that a server's must come from, as the one file that client libraries take.
final class AuthorityFile {
    private static let systemFiles = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"]

    let path: String
    private let folder: String

    fileprivate init(ca: String?, _ allowances: Allowances) throws {
        let given = ca.map { [PEMText($0.utf8, named: "'ca'")] }
        let texts = given ?? (allowances.authorities + Self.systemFiles).compactMap { try? PEMText(file: $0) }
        let folder = try Files.makeTemporaryFolder()
        (self.folder, path) = (folder, folder + "/ca.pem")
        try Files.write(texts.map(\.text).joined(separator: "\n").utf8, to: path)
    }

    deinit { Files.removeTree(folder) }
}
