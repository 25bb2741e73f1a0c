package import JSON
package import JobKit
import MailTransport

/// A server that sends mail, and the sender's address.
package enum SMTPConnection: ConnectionType {
    package static let name = "smtp"
    package static let summary =
        "the settings url, from, ehloName and maxConnections. To log in, " + MailAccount.summary

    /// Microsoft 365 allows no more by default.
    static let defaultConnections = 3

    package static func problem(settings: JSONObject, secrets: JSONObject) -> String? {
        let own = ["from", "ehloName", "maxConnections"]
        if let problem = MailAccount.problem(.smtp, settings: settings, secrets: secrets, own: own) { return problem }
        guard MailAddress(settings["from"]?.stringValue ?? "") != nil else {
            return "The setting 'from' must be one address, like office@example.com or Office <office@example.com>"
        }
        guard settings["ehloName"]?.stringValue.map(SMTPSession.isClientName) ?? true else {
            return "The setting 'ehloName' must be a name like runner.example.com, or an address like [192.0.2.1]"
        }
        let isValid = (1...100).contains(Int(settings["maxConnections"]?.stringValue ?? "1") ?? 0)
        return isValid ? nil : "The setting 'maxConnections' must be between 1 and 100"
    }

    package static func test(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        let account = try MailAccount(.smtp, context)
        return try await context.talking {
            let session = try SMTPSession(account)
            defer { session.quit() }
            if session.isLoggedIn { return (true, "\(account.server.name) accepted the login") }
            let remark = account.connection.settings["user"] == nil ? "" : ", and asks for no login"
            return (true, "\(account.server.name) is ready\(remark)")
        }
    }
}

extension SMTPSession {
    convenience init(_ account: MailAccount) throws {
        try self.init(account.connect(), name: account.connection.settings["ehloName"])
        try account.logIn(logIn)
    }
}
