import Foundation
import MailTransport
import OutboundHTTP
import ProcessKit

/// The mail server of a channel, and from whom and to whom its mails go.
struct MailChannel: Sendable {
    var endpoint: Endpoint
    var sender: MailAddress
    var recipients: [MailAddress]
    var requiresTLS: Bool

    /// A recipient that the server refuses must not cost the others their mail.
    func send(_ mail: OutgoingMail, timeoutSeconds: Int, allowing allowed: [Network]?) async throws {
        guard var server = MailServer(url: endpoint.url, .smtp, requiresTLS: requiresTLS),
            let url = URLComponents(string: endpoint.url)
        else { throw ChannelFailure("'url' must be like smtp://HOST:PORT") }
        server.authorityFiles = endpoint.authorityFile.map { [$0] } ?? []
        let (deadline, rules) = (MailSocket.deadline(in: timeoutSeconds), endpoint.rules(allowing: allowed))
        do {
            try await onOwnThread { [server] in
                let socket = try MailSocket(server) {
                    guard MonotonicClock.nanoseconds() >= deadline else { return }
                    throw ChannelFailure("timed out: \(server.name) did not take the mail within \(timeoutSeconds) s")
                } admit: { address in
                    if let refusal = rules.refusal(of: Network.text(of: address)) { throw refusal }
                }
                // A URL may have the login, and as its path the name to greet with.
                let name = String(url.percentEncodedPath.dropFirst())
                let session = try SMTPSession(socket, name: name.isEmpty ? nil : name)
                if let user = endpoint.user ?? url.user {
                    try session.logIn(.password(user: user, endpoint.password ?? url.password ?? ""))
                }
                _ = try session.send(mail, deferral: .skipsRecipient)
                session.quit()
            }
        } catch let failure as MailFailure {
            throw ChannelFailure(failure.description)
        }
    }
}
