import Foundation
import JSON
import JobKit
import MailTransport
import ProcessKit
import System

/// A connection of the type `smtp` or `imap`, as an attempt uses it.
struct MailAccount: Sendable {
    let connection: Connection
    let server: MailServer
    private let context: JobContext

    /// - Throws: unless the runner allows the server.
    init(_ service: MailServer.Service, _ context: JobContext) throws {
        guard let connection = context.attempt.connection, connection.type == service.rawValue,
            var server = Self.server(service, url: connection.settings["url"], tls: connection.settings["tls"])
        else {
            throw JobFailure("CONNECTION", "The connection must have the type '\(service.rawValue)'", isFinal: true)
        }
        try AllowedHosts(context.allowances.hosts).check(host: server.host, port: server.port)
        (server.authorityFiles, server.authorities) = (context.allowances.authorities, connection.settings["ca"])
        (self.connection, self.server, self.context) = (connection, server, context)
    }

    private static func server(_ service: MailServer.Service, url: String?, tls: String?) -> MailServer? {
        MailServer(url: url ?? "", service, requiresTLS: tls != "false")
    }

    /// Blocks.
    func connect() throws -> MailSocket { try MailSocket(server, check: context.attempt.check) }

    /// Hands over the credentials, if there are any. A token that is refused is renewed once. Blocks.
    func logIn(_ send: (MailLogin) throws -> Void) throws {
        guard let user = connection.settings["user"] else { return }
        func present(_ login: MailLogin) throws {
            context.attempt.hide(login.sasl.message)
            try send(login)
        }
        if let password = connection.secrets["password"] { return try present(.password(user: user, password)) }
        do {
            try present(.token(user: user, token(isRenewed: false)))
        } catch let failure as MailFailure where failure.code == "LOGIN" {
            try present(.token(user: user, token(isRenewed: true)))
        }
    }

    private func token(isRenewed: Bool) throws -> String {
        try context.attempt.wait { [context, connection] in
            // A watcher has no timeout of its own.
            try await withThrowingTaskGroup(of: String?.self) { group in
                group.addTask {
                    try await context.shared(WebClient.self).accessToken(
                        connection,
                        isRenewed: isRenewed,
                        context.attempt
                    )
                }
                group.addTask {
                    try await Task.sleep(for: .seconds(60))
                    return nil
                }
                defer { group.cancelAll() }
                if let token = try await group.next() ?? nil { return token }
                throw JobFailure("NETWORK", "the server of 'tokenUrl' did not respond within 60 s")
            }
        }
    }

    // MARK: Settings

    /// What both types of connection say about logins and TLS.
    static let summary = """
        user with the secret password, or with auth=oauth2 (tokenUrl, clientId, scope; secrets clientSecret and \
        optionally refreshToken). TLS is required unless tls=false; ca is a private CA in PEM.
        """

    /// - Parameter own: the further settings of the type.
    static func problem(_ service: MailServer.Service, settings: JSONObject, secrets: JSONObject, own: [String])
        -> String?
    {
        func setting(_ name: String) -> String? { settings[name]?.stringValue }
        let way = setting("auth") ?? (secrets["clientSecret"] == nil ? "password" : "oauth2")
        guard ["password", "oauth2"].contains(way) else { return "The setting 'auth' must be password or oauth2" }
        let isOAuth = way == "oauth2"
        let known = ["url"] + own + ["user", "tls", "ca", "auth"] + (isOAuth ? ["tokenUrl", "clientId", "scope"] : [])
        if let other = settings.keys.first(where: { !known.contains($0) }) {
            return "The setting \(quoted(other)) is unknown here. Use only \(known.joined(separator: ", "))"
        }
        let knownSecrets = isOAuth ? ["clientSecret", "refreshToken"] : ["password"]
        if let other = secrets.keys.first(where: { !knownSecrets.contains($0) }) {
            return "The secret \(quoted(other)) is unknown here. Use only \(knownSecrets.joined(separator: ", "))"
        }
        guard ["true", "false"].contains(setting("tls") ?? "true") else {
            return "The setting 'tls' must be true or false"
        }
        let (url, name) = (setting("url") ?? "", service.rawValue)
        guard server(service, url: url, tls: nil) != nil, !url.contains("@"), url.split(separator: "/").count == 2
        else {
            return "The setting 'url' must be like \(name)://HOST:PORT or \(name)s://HOST, without a login or a path"
        }
        if let ca = setting("ca"), (try? PEMText(ca.utf8, named: "'ca'").checkCertificates()) == nil {
            return "The setting 'ca' has no certificate. Give the content of a PEM file, not its path"
        }
        guard service == .imap || isOAuth || setting("user") != nil || !secrets.isEmpty else { return nil }
        let needed = ["user"] + (isOAuth ? ["tokenUrl", "clientId"] : [])
        if let missing = needed.first(where: { setting($0) == nil }) {
            return "The login needs the setting '\(missing)'"
        }
        guard secrets[knownSecrets[0]] != nil else { return "The login needs the secret '\(knownSecrets[0])'" }
        if let text = setting("tokenUrl"), URL(string: text)?.origin == nil || URL(string: text)?.user != nil {
            return "The setting 'tokenUrl' must be like https://login.example.com/token, without a login"
        }
        return nil
    }
}

extension JobContext {
    /// Runs work that talks to a mail server on a thread of its own, and stops it if the task is cancelled.
    func talking<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        do {
            return try await withTaskCancellationHandler {
                try await onOwnThread(work)
            } onCancel: {
                attempt.stop()
            }
        } catch let failure as MailFailure {
            let advice = failure.description.contains("is not trusted") ? ". See the connection's 'ca', or --trust" : ""
            throw JobFailure(failure.code, failure.description + advice, isFinal: failure.isFinal)
        }
    }
}
