package import JSON
package import JobKit
import ProcessKit

package enum SFTPConnection: ConnectionType {
    package static let name = "sftp"
    package static let summary = """
        the settings url, user, hostKey (the server's SHA256 fingerprint), temporaryName and keepOpen, and the secret \
        password or privateKey (with passphrase).
        """

    package static func problem(settings: JSONObject, secrets: JSONObject) -> String? {
        let known = (
            settings: ["url", "user", "hostKey", SessionPool.setting],
            secrets: ["password", "privateKey", "passphrase"]
        )
        return RemoteServer.problem(.sftp, settings, secrets, known: known) {
            SessionPool.problem(in: settings) ?? $0.sshLoginProblem
        }
    }

    package static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        try await RemoteServer.test(context)
    }
}

package enum FTPSConnection: ConnectionType {
    package static let name = "ftps"
    package static let summary =
        "the settings url, user, tls (explicit or implicit), ca and temporaryName, and the secret password."

    package static func problem(settings: JSONObject, secrets: JSONObject) -> String? {
        RemoteServer.problem(.ftps, settings, secrets, known: (["url", "user", "tls", "ca"], ["password"])) { server in
            if !["explicit", "implicit", nil].contains(server.settings["tls"]) {
                return "The setting 'tls' must be explicit or implicit. FTP without TLS is not supported"
            }
            return server.loginProblem
        }
    }

    package static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        try await RemoteServer.test(context)
    }
}

package enum WebDAVConnection: ConnectionType {
    package static let name = "webdav"
    package static let summary =
        "the settings url, user, auth (basic or digest), ca and temporaryName, and the secret password."

    package static func problem(settings: JSONObject, secrets: JSONObject) -> String? {
        RemoteServer.problem(.webdav, settings, secrets, known: (["url", "user", "auth", "ca"], ["password"])) {
            ["basic", "digest", nil].contains($0.settings["auth"])
                ? $0.loginProblem : "The setting 'auth' must be basic or digest"
        }
    }

    package static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        try await RemoteServer.test(context)
    }
}

package enum SMBConnection: ConnectionType {
    package static let name = "smb"
    package static let summary = """
        the settings url, user, auth (ntlm or kerberos), kdc, encrypt, temporaryName and keepOpen, and the secret \
        password.
        """

    package static func problem(settings: JSONObject, secrets: JSONObject) -> String? {
        let known = (settings: ["url", "user", "auth", "kdc", "encrypt", SessionPool.setting], secrets: ["password"])
        return RemoteServer.problem(.smb, settings, secrets, known: known) { server in
            do throws(JobFailure) { _ = try SMBLogin(server) } catch { return error.text }
            guard (try? server.path(server.settings["temporaryName"] ?? ".")) != nil else {
                return "The setting 'temporaryName' must be a name that Windows allows"
            }
            return SessionPool.problem(in: settings)
        }
    }

    package static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        try await RemoteServer.test(context)
    }
}

package enum SSHConnection: ConnectionType {
    package static let name = "ssh"
    package static let summary = """
        the settings url, user, hostKey (the server's SHA256 fingerprint) and shell (sh, powershell or pwsh), and the \
        secret password or privateKey (with passphrase).
        """

    package static func problem(settings: JSONObject, secrets: JSONObject) -> String? {
        let known = (settings: ["url", "user", "hostKey", "shell"], secrets: ["password", "privateKey", "passphrase"])
        return RemoteServer.problem(.ssh, settings, secrets, known: known) {
            (["sh"] + PowerShell.programs).contains($0.settings["shell"] ?? "sh")
                ? $0.sshLoginProblem : "The setting 'shell' must be sh, powershell or pwsh"
        }
    }

    package static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        try await onOwnThread {
            _ = try RemoteCommand(context)
            return (true, "logged in, and started a shell")
        }
    }
}

extension RemoteServer {
    /// The checks that all these types share, and then `own`.
    fileprivate static func problem(
        _ kind: Kind,
        _ settings: JSONObject,
        _ secrets: JSONObject,
        known: (settings: [String], secrets: [String]),
        own: (RemoteServer) -> String?
    ) -> String? {
        let allSettings = known.settings + (kind == .ssh ? [] : ["temporaryName"])
        for (noun, given, names) in [("setting", settings, allSettings), ("secret", secrets, known.secrets)] {
            guard let other = given.keys.first(where: { !names.contains($0) }) else { continue }
            return "The type \(kind.rawValue) has no \(noun) '\(other)'. Use only \(names.joined(separator: ", "))"
        }
        func texts(_ object: JSONObject) -> [String: String] {
            Dictionary(object.members.map { ($0.key, $0.value.stringValue ?? "") }) { $1 }
        }
        do {
            let server = try RemoteServer(kind, settings: texts(settings), secrets: texts(secrets))
            let login = (server.settings["user"] ?? "") + (server.secrets["password"] ?? "")
            if login.utf8.contains(where: { $0 < 32 }) {
                return "The user and the password must not contain line breaks or other control characters"
            }
            if server.settings["ca"]?.firstRange(of: "-----BEGIN CERTIFICATE-----") == nil, settings["ca"] != nil {
                return "The setting 'ca' has no certificate. Give the content of a PEM file, not its path"
            }
            return TemporaryName.problem(server.settings["temporaryName"]) ?? own(server)
        } catch {
            return error.text
        }
    }

    fileprivate var sshLoginProblem: String? {
        if settings["user"] == nil { return "The setting 'user' is required" }
        if !hostKeys.allSatisfy({ $0.hasPrefix("SHA256:") && $0.count == 50 }) {
            return "The setting 'hostKey' must be a fingerprint like SHA256:…, as 'ssh-keygen -l' prints it. "
                + "Leave it out to see the server's with 'thalweg connections test'"
        }
        guard let key = secrets["privateKey"] else {
            return secrets["password"] == nil ? "Give the secret 'password' or 'privateKey'" : nil
        }
        return key.hasPrefix("-----BEGIN ")
            ? nil : "The secret 'privateKey' must be the content of a private key file in OpenSSH or PEM format"
    }

    fileprivate var loginProblem: String? {
        (settings["user"] == nil) == (secrets["password"] == nil)
            ? nil : "The setting 'user' and the secret 'password' belong together. Give both"
    }

    fileprivate static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        try await onOwnThread {
            let client = try RemoteServer(context.attempt.connection).connect(context)
            let count = try client.list(client.server.path(".")).count
            return (true, "logged in, and found \(count) \(count == 1 ? "file" : "files") in the folder")
        }
    }
}
