import Basics
import Foundation

/// A mail to be sent.
package struct OutgoingMail: Sendable {
    package struct Attachment: Sendable {
        /// Gives at most `count` bytes from an offset on, and at least one.
        package typealias Reader = @Sendable (_ offset: Int, _ count: Int) throws -> [UInt8]

        let name: String
        let contentType: String
        let contentID: String?
        let size: Int
        let read: Reader

        /// - Parameters:
        ///   - contentType: passes `isContentType`.
        ///   - contentID: passes `isIdentifier`. HTML refers to it with `cid:`.
        package init(name: String, contentType: String, contentID: String?, size: Int, read: @escaping Reader) {
            (self.name, self.contentType, self.contentID) = (name, contentType, contentID)
            (self.size, self.read) = (size, read)
        }
    }

    package let from: MailAddress
    /// Without angle brackets, as is `inReplyTo`. Both pass `isIdentifier`.
    package let messageID: String
    package var inReplyTo: String?
    package var to: [MailAddress] = []
    package var cc: [MailAddress] = []
    package var bcc: [MailAddress] = []
    package var replyTo: [MailAddress] = []
    package var subject = ""
    package var text: String?
    package var html: String?
    package var attachments: [Attachment] = []
    /// Their names pass `isFurtherHeader`.
    package var headers: [(name: String, value: String)] = []
    /// Addresses that the headers name, but that the mail is not sent to again.
    package var served: Set<String> = []

    package init(from: MailAddress, messageID: String) { (self.from, self.messageID) = (from, messageID) }

    package static func isIdentifier(_ text: String) -> Bool {
        (1...900).contains(text.utf8.count) && text.utf8.allSatisfy { (33..<127).contains($0) && $0 != 60 && $0 != 62 }
    }

    /// Whether it is a header's name, and none of those that follow from the rest of the mail.
    package static func isFurtherHeader(_ name: String) -> Bool {
        let own = [
            "from", "sender", "to", "cc", "bcc", "reply-to", "subject", "date", "message-id", "in-reply-to",
            "mime-version", "auto-submitted",
        ]
        return (1...76).contains(name.utf8.count) && name.utf8.allSatisfy { (33..<127).contains($0) && $0 != 58 }
            && !own.contains(name.lowercased()) && !name.lowercased().hasPrefix("content-")
    }

    package static func isContentType(_ text: String) -> Bool {
        text.utf8.count <= 500 && text.utf8.allSatisfy { (32..<127).contains($0) }
            && text.prefix { $0 != ";" }.split(separator: "/").count == 2
    }

    /// Each address once, without those that are served.
    package var recipients: [String] {
        var seen = served
        return (to + cc + bcc).map(\.address).filter { seen.insert($0).inserted }
    }

    /// Whether the server must support SMTPUTF8.
    var isInternational: Bool { !([from] + to + cc + bcc + replyTo).allSatisfy(\.address.isASCII) }

    // MARK: Composing

    /// RFC 5322 and MIME.
    func composed(at date: Date) -> MailContent {
        let sent = DateTime.httpText(Int64(date.timeIntervalSince1970)).replacing("GMT", with: "+0000")
        var lines = [("From", [from]), ("To", to), ("Cc", cc), ("Reply-To", replyTo)].filter { !$1.isEmpty }.map {
            "\($0): " + $1.map(\.header).joined(separator: ",\r\n ")
        }
        lines += [
            "Subject: \(HeaderText.unstructured(subject))", "Date: \(sent)",
            "Message-ID: <\(messageID)>",
        ]
        if let inReplyTo {
            lines.append("In-Reply-To: <\(inReplyTo)>")
            if !headers.contains(where: { $0.name.lowercased() == "references" }) {
                lines.append("References: <\(inReplyTo)>")
            }
        }
        lines += headers.map { "\($0.name): \(HeaderText.unstructured($0.value))" }
        // Keeps out-of-office replies away, which could start the next run.
        lines += ["Auto-Submitted: auto-\(inReplyTo == nil ? "generated" : "replied")", "MIME-Version: 1.0", ""]
        return MailContent(lines.joined(separator: "\r\n")) + body
    }

    private var body: MailContent {
        func isEmbedded(_ file: Attachment) -> Bool { file.contentID.flatMap { html?.contains("cid:\($0)") } ?? false }
        var versions = text != nil || html == nil ? [Self.part(text ?? "", subtype: "plain")] : []
        if let html {
            let images = attachments.filter(isEmbedded).map { Self.part($0, disposition: "inline") }
            versions.append(Self.multipart("related", [Self.part(html, subtype: "html")] + images))
        }
        let files = attachments.filter { !isEmbedded($0) }.map { Self.part($0, disposition: "attachment") }
        return Self.multipart("mixed", [Self.multipart("alternative", versions)] + files)
    }

    /// A single part stands for itself.
    private static func multipart(_ subtype: String, _ parts: [MailContent]) -> MailContent {
        guard parts.count > 1 else { return parts[0] }
        // Neither quoted-printable nor Base64 can contain "=_". The rest tells it from those of a forwarded mail.
        let boundary = "=_\(subtype)_\(String(UInt64.random(in: 0...UInt64.max), radix: 36))"
        let root = subtype == "related" ? "; type=\"text/html\"" : ""
        let head = MailContent("Content-Type: multipart/\(subtype)\(root);\r\n boundary=\"\(boundary)\"\r\n")
        return parts.reduce(head) { $0 + MailContent("\r\n--\(boundary)\r\n") + $1 }
            + MailContent("\r\n--\(boundary)--\r\n")
    }

    private static func part(_ text: String, subtype: String) -> MailContent {
        MailContent(
            "Content-Type: text/\(subtype); charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n"
        ) + MailContent(quotedPrintable: text)
    }

    private static func part(_ file: Attachment, disposition: String) -> MailContent {
        // MIME forbids Base64 for these types, and readers would not decode it.
        let isComposite = ["message/", "multipart/"].contains { file.contentType.lowercased().hasPrefix($0) }
        let lines = [
            "Content-Type: \(isComposite ? "application/octet-stream" : file.contentType)",
            "Content-Disposition: \(disposition)" + HeaderText.parameter("filename", file.name),
            file.contentID.map { "Content-ID: <\($0)>" }, "Content-Transfer-Encoding: base64", "", "",
        ]
        return MailContent(lines.compactMap { $0 }.joined(separator: "\r\n")) + MailContent(base64: file)
    }
}
