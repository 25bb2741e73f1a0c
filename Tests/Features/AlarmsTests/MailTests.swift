import Foundation
import MailTransport
import OutboundHTTP
import Testing

@testable import AlarmsFeature

@Suite struct MailTests {
    /// Sends a mail to a server that rejects addresses with "gone", and returns whom the mail reached.
    private static func send(to recipients: [String]) async throws -> [String] {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(listener) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isListening = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.bind(listener, $0, length) == 0 && listen(listener, 1) == 0
                    && getsockname(listener, $0, &length) == 0
            }
        }
        try #require(isListening)
        let (reached, sink) = AsyncStream.makeStream(of: String.self)
        Thread.detachNewThread {
            for recipient in serve(accept(listener, nil, nil)) { sink.yield(recipient) }
            sink.finish()
        }
        let channel = MailChannel(
            endpoint: Endpoint(url: "smtp://127.0.0.1:\(UInt16(bigEndian: address.sin_port))"),
            sender: try #require(MailAddress("a@test")),
            recipients: recipients.compactMap(MailAddress.init),
            requiresTLS: false
        )
        var mail = OutgoingMail(from: channel.sender, messageID: "1@test")
        mail.to = channel.recipients
        let loopback = try #require(Network("127.0.0.1/32"))
        try await channel.send(mail, timeoutSeconds: 50, allowing: [loopback])
        var all: [String] = []
        for await recipient in reached { all.append(recipient) }
        return all
    }

    private static func serve(_ connection: Int32) -> [String] {
        guard let input = fdopen(connection, "r") else { return [] }
        defer { fclose(input) }
        func reply(_ text: String) {
            _ = Glibc.send(connection, text + "\r\n", text.utf8.count + 2, Int32(MSG_NOSIGNAL))
        }
        var (accepted, reached, isInBody) = ([String](), [String](), false)
        var buffer = [UInt8](repeating: 0, count: 1_000)
        reply("220 test")
        while fgets(&buffer, 1_000, input) != nil {
            let line = String(decoding: buffer.prefix { $0 != 0 }, as: UTF8.self).trimmingCharacters(in: .newlines)
            if isInBody {
                guard line == "." else { continue }
                (reached, isInBody) = (accepted, false)
            }
            if line == "DATA" { isInBody = true }
            let isRejected = line.contains("gone")
            if line.hasPrefix("RCPT TO:"), !isRejected { accepted.append(String(line.dropFirst(9).dropLast())) }
            reply(isRejected ? "550 no such user" : isInBody ? "354 go on" : "250 OK")
        }
        return reached
    }

    @Test func `a rejected recipient does not keep the mail from the others`() async throws {
        #expect(try await Self.send(to: ["day@test", "gone@test", "night@test"]) == ["day@test", "night@test"])
    }

    @Test func `a mail fails if all recipients are rejected`() async {
        await #expect(throws: ChannelFailure.self) { try await Self.send(to: ["gone@test"]) }
    }
}
