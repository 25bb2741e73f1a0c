import Basics
import Foundation
import JSON
package import JobKit
import MailTransport

/// `thalweg:mail`.
package struct MailJob: Sendable {
    static let recipientLimit = 1_000
    package static let attachmentLimit = 100

    let with: JobArguments
    let context: JobContext

    /// If some recipients are refused, the others get the mail, and no later attempt sends it to them again.
    func run() async throws -> JSONValue {
        let cluster = try? context.cluster
        let earlier = context.attempt.number > 1 ? try await cluster?.checkpoint().value : nil
        let (mail, receipt) = try await context.talking { try send(after: ServedRecipients(earlier)) }
        let accepted = mail.served.sorted() + (receipt?.accepted ?? [])
        guard let refused = receipt?.rejected, !refused.isEmpty else {
            return JSONValue(members: [
                "messageId": .string("<\(mail.messageID)>"), "accepted": .array(accepted.map { .string($0) }),
                "response": .string(receipt?.response ?? ""),
            ])
        }
        let reasons = refused.map { "\($0.address) (\($0.reply.code) \($0.reply.text))" }
        for reason in reasons { context.attempt.note("The server has refused \(reason).") }
        // Any other failure here could be retried by itself, and everybody would get the mail again.
        let isSaved = (try? await cluster?.checkpoint(saving: ServedRecipients.checkpoint(of: accepted))) != nil
        let more = reasons.count > 10 ? " and \(reasons.count - 10) more, which the log lists" : ""
        throw JobFailure(
            "PARTLY_SENT",
            "The server has refused \(reasons.prefix(10).joined(separator: ", "))\(more). The mail went to "
                + "\(accepted.count) of \(accepted.count + refused.count) recipients. Correct the addresses; a retry "
                + "sends it \(isSaved ? "only to those who lack it" : "to all again")",
            isFinal: true
        )
    }

    /// Blocks, as does everything below.
    ///
    /// - Returns: no receipt if everybody has the mail already.
    private func send(after earlier: ServedRecipients) throws -> (OutgoingMail, SMTPSession.Receipt?) {
        let account = try MailAccount(.smtp, context)
        var mail = try compose(for: account)
        mail.served = Set(mail.recipients.filter(earlier.contains))
        guard !mail.recipients.isEmpty else { return (mail, nil) }
        return (mail, try context.shared(SMTPPool.self).send(mail, through: account, context))
    }

    private func compose(for account: MailAccount) throws -> OutgoingMail {
        guard
            let from = try Self.addresses("from", in: with).first
                ?? MailAddress(account.connection.settings["from"] ?? "")
        else {
            throw JobFailure("CONNECTION", "The connection's 'from' is no address. Set it again", isFinal: true)
        }
        // Another cluster has the same keys. The arguments keep its mail from being dropped as a repetition.
        let seed = Array(context.attempt.idempotencyKey.utf8) + with.members.flatMap { $0.value.serialized() }
        let unique = Digest.hexadecimal(Array(Digest.of(seed).prefix(16)))
        var mail = OutgoingMail(from: from, messageID: "\(unique)@\(from.domain)")
        try Self.address(&mail, with)
        mail.subject = try with.scalar("subject") ?? ""
        (mail.text, mail.html) = (try body("text", escaping: .plain), try body("html", escaping: .html))
        mail.attachments = try (with.list("attachments") ?? []).map(attachment)
        return mail
    }

    private static func address(_ mail: inout OutgoingMail, _ with: JobArguments) throws {
        mail.to = try addresses("to", in: with)
        mail.cc = try addresses("cc", in: with)
        mail.bcc = try addresses("bcc", in: with)
        mail.replyTo = try addresses("replyTo", in: with)
        mail.inReplyTo = try identifier("inReplyTo", in: with)
        mail.headers = try with.pairs("headers")
    }

    private static func addresses(_ name: String, in with: JobArguments) throws -> [MailAddress] {
        func isEmpty(_ value: JSONValue) -> Bool {
            value.isNull || value.stringValue?.allSatisfy(\.isWhitespace) == true
        }
        let values = with[name].map { $0.arrayValue ?? [$0] } ?? (with.isNull(name) ? [.null] : [])
        // With an empty `to`, the step would succeed although only the copies were sent.
        return try values.filter { name == "to" || !isEmpty($0) }.map { value in
            if let address = value.stringValue.flatMap(MailAddress.init) { return address }
            let found = value.stringValue.map { quoted($0) } ?? value.kindName
            throw JobFailure.invalid(
                "'with.\(name)' has \(found), which is not one address. Write ada@example.com or "
                    + "Ada <ada@example.com>\(name == "from" ? "" : ", and a list for several")"
            )
        }
    }

    /// A Message-ID or Content-ID, with or without its angle brackets.
    private static func identifier(_ name: String, in arguments: JobArguments) throws -> String? {
        guard let given = try arguments.text(name), !given.isEmpty else { return nil }
        let text = given.trimmingCharacters(in: CharacterSet(charactersIn: "<>"))
        guard OutgoingMail.isIdentifier(text) else {
            throw JobFailure.invalid("'\(name)' must be one identifier in ASCII, like <1234@example.com>")
        }
        return text
    }

    private func body(_ name: String, escaping: Template.Escaping) throws -> String? {
        guard let path = try with.text(name + "Template") else { return try with.scalar(name) }
        let file = try context.files.source(path, isReadAgain: true)
        let bytes = try file.piece(at: 0, limit: Template.byteLimit + 1, context.attempt)
        return try Template(bytes: bytes, name: file.name, escaping: escaping)
            .render(with["data"] ?? .object(JSONObject()), formats: TemplateFormats(with, context))
    }

    private func attachment(_ value: JSONValue) throws -> OutgoingMail.Attachment {
        let described = value.stringValue == nil ? value : JSONValue(members: ["path": value])
        guard described.objectValue != nil else {
            throw JobFailure.invalid("'with.attachments' has \(value.kindName). Give a path, or an object with 'path'")
        }
        // Other members are ignored, so that the result of a step or an attachment of a trigger can be passed on.
        let given = try JobArguments(described, path: "with.attachments")
        let (file, attempt) = (try context.files.source(given.required("path")), context.attempt)
        // Mail programs would show only what follows the last slash.
        let name = (try given.text("name") ?? file.name).replacing(
            /[\/\\]/.matchingSemantics(.unicodeScalar),
            with: "_"
        )
        let type = try given.text("contentType") ?? MediaType.of(file: name) ?? MediaType.of(file: file.name)
        guard type.map(OutgoingMail.isContentType) ?? true else {
            throw JobFailure.invalid("The 'contentType' of \(quoted(name)) must be like application/pdf")
        }
        return OutgoingMail.Attachment(
            name: name,
            contentType: type ?? MediaType.unknown,
            contentID: try Self.identifier("contentId", in: given),
            size: file.size
        ) { offset, count in
            let piece = try file.piece(at: offset, limit: count, attempt)
            // Before the piece is sent, so that the server never gets all of a file that has changed.
            try file.checkUnchanged()
            guard !piece.isEmpty else { throw JobFailure.file("read", file.path, EIO) }
            return piece
        }
    }
}

extension MailJob: JobRules {
    package static func check(_ with: JobArguments) throws {
        for name in ["from", "replyTo"] { _ = try addresses(name, in: with) }
        let count = try ["to", "cc", "bcc"].reduce(0) { try $0 + addresses($1, in: with).count }
        guard count > 0 else { throw JobFailure.invalid("The mail has no recipient. Give one in 'to', 'cc' or 'bcc'") }
        guard count <= recipientLimit else {
            throw JobFailure.tooLarge("A mail can have \(recipientLimit) recipients. Send several in a loop")
        }
        _ = try identifier("inReplyTo", in: with)
        if let header = try with.pairs("headers").first(where: { !OutgoingMail.isFurtherHeader($0.name) }) {
            throw JobFailure.invalid("The header \(quoted(header.name)) cannot be set. Remove it")
        }
        for name in ["text", "html"] where with[name] != nil && with[name + "Template"] != nil {
            throw JobFailure.invalid("Give either '\(name)' or '\(name)Template', not both")
        }
        guard try with.list("attachments")?.count ?? 0 <= attachmentLimit else {
            throw JobFailure.tooLarge("A mail can have \(attachmentLimit) attachments. Put them into an archive")
        }
    }
}
