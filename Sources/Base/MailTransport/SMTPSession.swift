import Basics
import Foundation

/// A connection to an SMTP server that is ready to take mails, one after the other. Every call blocks.
package final class SMTPSession {
    package struct Reply: Sendable {
        package let code: Int
        fileprivate let lines: [String]

        package var text: String { String(lines.joined(separator: " ").prefix(500)) }
        fileprivate var isPositive: Bool { code / 100 == 2 }

        fileprivate func failure(_ what: String, code name: String? = nil) -> MailFailure {
            MailFailure(name ?? "SMTP_\(code)", "\(what): \(code) \(text)", isFinal: code >= 500)
        }
    }

    /// Whom the server has taken a mail for.
    package struct Receipt: Sendable {
        package fileprivate(set) var accepted: [String] = []
        package fileprivate(set) var rejected: [(address: String, reply: Reply)] = []
        /// What the server said at the end, which often has its id for the mail.
        package fileprivate(set) var response = ""
    }

    /// What happens when the server refuses a recipient only for now.
    package enum Deferral: Sendable {
        /// Nothing is sent, so that a retry reaches everybody once. This holds for the first batch of recipients.
        case failsMail
        case skipsRecipient
    }

    /// RFC 5321 gives a server this long to accept a mail. Giving up earlier causes duplicates.
    private static let acceptSeconds = 600

    package let socket: MailSocket
    /// Whether the server has asked for the content of the last mail. If not, another connection may safely be tried.
    package private(set) var hasBegun = false
    package private(set) var isLoggedIn = false
    /// The keywords of the reply to EHLO, with their parameters.
    private var extensions: [String: [String]] = [:]
    private var lastReply = Reply(code: 0, lines: [])

    private var server: String { socket.server.name }

    /// - Parameter name: what the client calls itself; by default this machine's full name, or else its address.
    package init(_ socket: MailSocket, name: String? = nil) throws {
        self.socket = socket
        let greeting = try reply()
        guard greeting.isPositive else { throw greeting.failure("\(server) refused the connection") }
        let name = name ?? Self.qualifiedHostName ?? socket.addressLiteral
        try greet(as: name)
        guard socket.server.security == .startTLS else { return }
        guard extensions["STARTTLS"] != nil else { throw socket.server.lacksTLS }
        let answer = try command("STARTTLS")
        guard answer.isPositive else { throw answer.failure("\(server) refused STARTTLS", code: "TLS") }
        try socket.startTLS()
        try greet(as: name)
    }

    /// Whether a client may call itself so: a host name, or an address in brackets.
    package static func isClientName(_ name: String) -> Bool {
        name.utf8.count <= 255 && name.wholeMatch(of: /[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*|\[[A-Za-z0-9.:]+\]/) != nil
    }

    /// RFC 5321, section 4.1.1.1, forbids the short name that most machines have, and strict servers reject it.
    private static var qualifiedHostName: String? {
        var bytes = [UInt8](repeating: 0, count: 256)
        gethostname(&bytes, 255)
        let name = String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
        return name.contains(".") && !name.hasPrefix("localhost") && isClientName(name) ? name : nil
    }

    private func greet(as name: String) throws {
        var answer = try command("EHLO \(name)")
        extensions = [:]
        for line in answer.lines.dropFirst() where answer.isPositive {
            let words = line.uppercased().split { $0 == " " || $0 == "=" }.map { String($0) }
            extensions[words.first ?? "", default: []] += words.dropFirst()
        }
        if answer.code >= 500 { answer = try command("HELO \(name)") }
        guard answer.isPositive else { throw answer.failure("\(server) refused the greeting") }
    }

    /// Does nothing if the server offers no login, as a relay that goes by the client's address does.
    package func logIn(_ login: MailLogin) throws {
        guard let offered = extensions["AUTH"] else { return }
        var answer: Reply
        switch login {
        case _ where offered.contains(login.sasl.mechanism):
            // A token can be longer than a command may be.
            answer = try command("AUTH \(login.sasl.mechanism)")
            if answer.code == 334 { answer = try command(login.sasl.message) }
            // XOAUTH2 sends its error as a challenge.
            if answer.code == 334 { answer = try command("") }
        case .password(let user, let password) where offered.contains("LOGIN"):
            answer = try command("AUTH LOGIN")
            for text in [user, password] where answer.code == 334 { answer = try command(Base64.encode(text: text)) }
        case .password(let user, let password) where offered.contains("CRAM-MD5"):
            answer = try command("AUTH CRAM-MD5")
            if answer.code == 334, let challenge = Base64.decode(padded: answer.text),
                let signature = Digest.signature(of: challenge, key: Array(password.utf8), by: "md5")
            {
                answer = try command(Base64.encode(text: "\(user) \(Digest.hexadecimal(signature))"))
            }
        default:
            let text = "\(server) does not offer the login \(login.sasl.mechanism), only "
            throw MailFailure("LOGIN", text + offered.prefix(20).joined(separator: ", "), isFinal: true)
        }
        guard answer.isPositive else { throw answer.failure("\(server) refused the login", code: "LOGIN") }
        isLoggedIn = true
    }

    /// Whether the server still responds, as it does not once a firewall has forgotten the connection.
    package func responds(withinSeconds seconds: Int) -> Bool {
        let patience = exchange(&socket.patienceSeconds, with: seconds)
        defer { socket.patienceSeconds = patience }
        return (try? command("NOOP"))?.isPositive == true
    }

    /// Says goodbye without waiting for the reply.
    package func quit() {
        (socket.check, socket.patienceSeconds) = ({}, 0)
        try? socket.write(line: "QUIT")
    }

    // MARK: Sending

    /// Succeeds if the server takes the mail for at least one recipient. After a failure the session is of no use.
    package func send(_ mail: OutgoingMail, deferral: Deferral) throws -> Receipt {
        hasBegun = false
        let content = mail.composed(at: Date())
        let opening = try opening(of: mail, size: content.size)
        var (receipt, waiting) = (Receipt(), mail.recipients[...])
        while !waiting.isEmpty {
            let unanswered = waiting
            do {
                let answer = try command(opening)
                guard answer.isPositive else {
                    throw answer.failure("\(server) refused the sender \(mail.from.address)")
                }
                // Once some have the mail, a retry would send it to them again.
                let rule = receipt.accepted.isEmpty ? deferral : .skipsRecipient
                let accepted = try name(&waiting, deferral: rule, rejected: &receipt.rejected)
                if accepted.isEmpty { _ = try? command("RSET") } else { receipt.response = try transmit(content) }
                receipt.accepted += accepted
            } catch let failure as MailFailure where !failure.isOfNetwork && !receipt.accepted.isEmpty {
                let (known, reply) = (Set(receipt.rejected.map(\.address)), lastReply)
                receipt.rejected += unanswered.filter { !known.contains($0) }.map { ($0, reply) }
                waiting = []
                _ = try? command("RSET")
            }
        }
        if receipt.accepted.isEmpty, let (address, reply) = receipt.rejected.first {
            let others = receipt.rejected.count > 1 ? " and all other recipients" : ""
            throw reply.failure("\(server) rejected \(address)\(others)")
        }
        return receipt
    }

    private func opening(of mail: OutgoingMail, size: Int) throws -> String {
        var line = "MAIL FROM:<\(mail.from.address)>"
        if let parameters = extensions["SIZE"] {
            if let limit = parameters.first.flatMap({ Int($0) }), limit > 0, size > limit {
                let text = "the mail has \(size) bytes when encoded, but \(server) takes at most \(limit)"
                throw MailFailure("TOO_LARGE", text + ". Attach less", isFinal: true)
            }
            line += " SIZE=\(size)"
        }
        guard mail.isInternational else { return line }
        guard extensions["SMTPUTF8"] != nil else {
            let text = "\(server) takes only addresses with ASCII before the @, as it lacks SMTPUTF8"
            throw MailFailure("NOT_SUPPORTED", text, isFinal: true)
        }
        return line + " SMTPUTF8"
    }

    /// Names as many recipients as the server takes at once, and returns those that it has accepted.
    private func name(
        _ waiting: inout ArraySlice<String>,
        deferral: Deferral,
        rejected: inout [(address: String, reply: Reply)]
    ) throws -> [String] {
        var accepted: [String] = []
        while let address = waiting.first {
            let answer = try command("RCPT TO:<\(address)>")
            let isFull = answer.code == 452 && (accepted.count >= 100 || answer.text.hasPrefix("4.5.3"))
            if isFull, !accepted.isEmpty { break }
            waiting.removeFirst()
            if answer.isPositive {
                accepted.append(address)
            } else if answer.code < 500, deferral == .failsMail {
                throw answer.failure("\(server) cannot take mail for \(address) now")
            } else {
                rejected.append((address, answer))
            }
        }
        return accepted
    }

    private func transmit(_ content: MailContent) throws -> String {
        var answer = try command("DATA")
        guard answer.code == 354 else { throw answer.failure("\(server) refused the mail") }
        hasBegun = true
        try (content + MailContent(".\r\n")).write(socket.write)
        let patience = exchange(&socket.patienceSeconds, with: Self.acceptSeconds)
        defer { socket.patienceSeconds = patience }
        do {
            answer = try reply()
        } catch let failure as MailFailure {
            throw MailFailure.network("\(failure). The mail was sent but not confirmed, so it may have been delivered")
        }
        guard answer.isPositive else { throw answer.failure("\(server) refused the mail") }
        return answer.text
    }

    private func command(_ line: String) throws -> Reply {
        try socket.write(line: line)
        return try reply()
    }

    private func reply() throws -> Reply {
        var lines: [String] = []
        while lines.count < 200 {
            let line = try socket.readLine(limit: 16 << 10).utf8
            guard let code = Int(String(decoding: line.prefix(3), as: UTF8.self)), (200..<600).contains(code) else {
                break
            }
            lines.append(String(decoding: line.dropFirst(4), as: UTF8.self))
            if line.dropFirst(3).first == UInt8(ascii: "-") { continue }
            lastReply = Reply(code: code, lines: lines)
            return lastReply
        }
        throw MailFailure.network("\(server) does not speak SMTP. Check the port in 'url'")
    }
}
