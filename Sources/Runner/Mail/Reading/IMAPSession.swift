import Foundation
import JobKit
import MailTransport

/// A connection to an IMAP server (RFC 3501) that is logged in: its commands and responses. Every call blocks.
final class IMAPSession {
    /// The server's tagged response to a command.
    struct Outcome {
        let isOK: Bool
        let text: String
    }

    /// Enough for a search that finds two million mails.
    private static let lineLimit = 16 << 20

    let socket: MailSocket
    /// Set whenever the server reports how many mails the folder has.
    var hasNews = false
    private var capabilities: Set<Substring> = []
    private var commandCount = 0

    var server: String { socket.server.name }

    init(_ account: MailAccount) throws {
        socket = try account.connect()
        let greeting = try socket.readLine(limit: 64 << 10)
        guard greeting.uppercased().hasPrefix("* OK") else {
            throw MailFailure.network("\(server) is no IMAP server that takes a login: \(quoted(greeting))")
        }
        try askForCapabilities()
        if socket.server.security == .startTLS {
            guard offers("STARTTLS") else { throw socket.server.lacksTLS }
            try require("STARTTLS", "start TLS")
            try socket.startTLS()
            try askForCapabilities()
        }
        try account.logIn(logIn)
        try askForCapabilities()
    }

    func offers(_ capability: Substring) -> Bool { capabilities.contains(capability) }

    private func askForCapabilities() throws {
        try require("CAPABILITY", "list its capabilities") { words in
            if words.first == "CAPABILITY" { capabilities = Set(words) }
        }
    }

    private func logIn(_ login: MailLogin) throws {
        let outcome: Outcome
        if case .password(let user, let password) = login, !offers("AUTH=PLAIN") {
            guard !offers("LOGINDISABLED") else {
                throw MailFailure("LOGIN", "\(server) takes no password here. Use TLS, or OAuth2", isFinal: true)
            }
            // Literals can hold any character.
            let continuations = ["\(user) {\(password.utf8.count)}", password]
            outcome = try run("LOGIN {\(user.utf8.count)}", continuations: continuations)
        } else {
            // XOAUTH2 sends its error as a second challenge.
            outcome = try run("AUTHENTICATE \(login.sasl.mechanism)", continuations: [login.sasl.message, ""])
        }
        guard outcome.isOK else { throw MailFailure("LOGIN", "\(server) refused the login: \(outcome.text)") }
    }

    /// Logs out without waiting for the response.
    func logOut() {
        (socket.check, socket.patienceSeconds) = ({}, 0)
        _ = try? begin("LOGOUT")
    }

    /// Returns when the server reports a new mail, or after so many seconds.
    func waitForMail(seconds: Int) throws {
        let deadline = MailSocket.deadline(in: seconds)
        // A connection that a router has dropped is silent. The loss is detected when the next response does not
        // arrive.
        let patience = exchange(&socket.patienceSeconds, with: min(max(seconds, 5), 30))
        defer { socket.patienceSeconds = patience }
        func listen() throws {
            while !hasNews, try socket.waitForInput(until: deadline) { _ = try response() }
        }
        if offers("IDLE"), !hasNews {
            let tag = try begin("IDLE")
            let outcome = try finish(tag) {
                try listen()
                try socket.write(line: "DONE")
            }
            if outcome.isOK { return }
            capabilities.remove("IDLE")
        }
        try listen()
        try require("NOOP", "respond")
    }

    // MARK: Commands

    /// - Parameters:
    ///   - purpose: completes "the server refused to".
    ///   - untagged: gets the words of each untagged response, in upper case and without brackets.
    ///   - body: gets the content of a `BODY[…]`, in pieces.
    func require(
        _ command: String,
        _ purpose: String,
        untagged: ([Substring]) -> Void = { _ in },
        body: ([UInt8]) throws -> Void = { _ in }
    ) throws {
        let outcome = try finish(begin(command), body: body, untagged: untagged) { throw confusion }
        guard outcome.isOK else { throw MailFailure("IMAP", "\(server) refused to \(purpose): \(outcome.text)") }
    }

    /// - Parameter continuations: the lines to send, one each time that the server asks for more.
    func run(_ command: String, continuations: [String] = []) throws -> Outcome {
        var rest = continuations[...]
        return try finish(begin(command)) {
            guard let line = rest.popFirst() else { throw confusion }
            try socket.write(line: line)
        }
    }

    private var confusion: MailFailure { .network("\(server) sent a response that does not fit the command") }

    /// - Returns: the command's tag, and a space.
    private func begin(_ command: String) throws -> String {
        commandCount += 1
        let tag = "T\(commandCount) "
        try socket.write(line: tag + command)
        return tag
    }

    private func finish(
        _ tag: String,
        body: ([UInt8]) throws -> Void = { _ in },
        untagged: ([Substring]) -> Void = { _ in },
        continuation: () throws -> Void
    ) throws -> Outcome {
        while true {
            let (line, words) = try response(body: body)
            if line.hasPrefix(tag) {
                return Outcome(isOK: words.first == "OK", text: String(line.dropFirst(tag.count).prefix(500)))
            }
            if line.hasPrefix("+") { try continuation() } else { untagged(words) }
        }
    }

    /// One response, without its literals. The words begin after the tag.
    private func response(body: ([UInt8]) throws -> Void = { _ in }) throws -> (line: String, words: [Substring]) {
        var line = try socket.readLine(limit: Self.lineLimit)
        let start = line.prefix(8).uppercased()
        let isData = start.hasPrefix("* ") && !["* OK ", "* NO ", "* BAD ", "* BYE "].contains(where: start.hasPrefix)
        while isData, line.hasSuffix("}"), let open = line.lastIndex(of: "{"),
            var count = Int(line[open...].dropFirst().dropLast())
        {
            line.removeSubrange(open...)
            let isBody = line.split(separator: " ").last?.uppercased().contains("BODY[") ?? false
            while count > 0 {
                let piece = try socket.read(upTo: count)
                count -= piece.count
                if isBody { try body(piece) }
            }
            line += "\"\"" + (try socket.readLine(limit: Self.lineLimit - line.utf8.count))
        }
        let words = line.uppercased().utf8.split { " ()[]".utf8.contains($0) }.dropFirst().map { Substring($0) }
        if words.first == "BYE" { throw MailFailure.network("\(server) ended the session: \(line.prefix(500))") }
        if words.count == 2, words[1] == "EXISTS" { hasNews = true }
        return (line, words)
    }
}
