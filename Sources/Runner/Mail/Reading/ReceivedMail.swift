import Basics
import Foundation
import JSON
import JobKit
import MailTransport

/// Stores a fetched mail and its attachments as objects, and describes it for its run. Everything here blocks.
struct ReceivedMail {
    static let byteLimit = 256 << 20
    /// Text beyond this is treated as attachments.
    private static let bodyLimit = 8 << 20

    private let raw: FileSource
    private let hash: String
    private let parsed: ParsedMail
    private let watch: Watch
    private let settings: MailboxSettings

    private var attempt: Attempt { watch.context.attempt }

    init(_ raw: FileSource, _ watch: Watch, _ settings: MailboxSettings) throws {
        (self.raw, self.watch, self.settings) = (raw, watch, settings)
        hash = try raw.hash("sha256", watch.context.attempt)
        parsed = try ParsedMail(raw, watch.context.attempt)
    }

    /// Unlike the UID, this stays the same when a folder is rebuilt.
    var eventID: String {
        guard settings.deduplicatesByMessageID, let id = header("messageId"), !id.isEmpty else { return hash }
        // With the sender, because senders choose their own ids.
        return Digest.hexadecimal(Digest.of(Array("\(header("from") ?? "") \(id)".utf8)))
    }

    /// - Parameter size: of the whole mail. Above `byteLimit`, only its headers were fetched.
    /// - Returns: the variable `trigger`.
    func store(size: Int) throws -> JSONValue {
        var warnings: [String] = []
        var trigger = envelope(limit: 4_000, addresses: MailJob.recipientLimit, &warnings)
        if Self.room(in: trigger) < Watch.payloadLimit / 2 {
            warnings = []
            trigger = envelope(limit: 300, addresses: 100, &warnings)
        }
        let own: [(String, JSONValue)] = [
            ("raw", .string(try store(raw, 0..<raw.size, as: "mail.eml", type: "message/rfc822"))),
            ("size", .count(size)), ("text", .string("")), ("html", .string("")), ("textPath", .null),
            ("htmlPath", .null), ("attachments", .array([])), ("error", .null),
        ]
        for (name, value) in own { trigger.set(name, value) }
        var reason =
            size > Self.byteLimit
            ? "it has over \(Self.byteLimit >> 20) MiB, so only its headers are kept" : parsed.error
        if reason == nil { reason = try addParts(to: &trigger, &warnings) }
        if let reason { trigger.set("error", .string("The mail cannot be parsed: \(reason)")) }
        trigger.set("warnings", .array(warnings.map { .string($0) }))
        return .object(trigger)
    }

    private func header(_ name: String) -> String? { parsed.values(name).first }

    private static func inexact(_ what: String) -> String {
        "The charset of \(what) is missing, unknown or wrong, so some characters may be wrong"
    }

    /// - Parameter limit: the bytes of each text.
    private func envelope(limit: Int, addresses: Int, _ warnings: inout [String]) -> JSONObject {
        func identifier(_ given: String?) -> JSONValue {
            let first = given?.split { $0.isWhitespace || $0 == "<" || $0 == ">" }.first
            guard let first, OutgoingMail.isIdentifier(String(first)) else { return .null }
            return .string("<\(first)>")
        }
        var fields = JSONObject()
        let texts = [
            ("from", header("from").map { MailCharset.Decoded(text: $0) }),
            ("fromName", parsed.header("From")?.displayName), ("subject", parsed.header("Subject")?.text),
        ]
        for (name, decoded) in texts {
            let text = decoded?.text ?? ""
            if decoded?.isExact == false { warnings.append(Self.inexact("'\(name)'")) }
            if text.utf8.count > limit { warnings.append("'\(name)' is cut after \(limit) bytes") }
            fields.set(name, .string(MailText.cut(text, bytes: limit)))
        }
        for name in ["to", "cc", "replyTo"] {
            let all = parsed.values(name)
            let kept = all.filter { $0.utf8.count <= limit }.prefix(addresses)
            if kept.count < all.count { warnings.append("'\(name)' has only \(kept.count) of its addresses") }
            fields.set(name, .array(kept.map { .string($0) }))
        }
        fields.set("date", header("date").map { .string($0) } ?? .null)
        fields.set("messageId", identifier(header("messageId")))
        fields.set("inReplyTo", identifier(header("In-Reply-To")))
        fields.set("isAutomatic", .bool(isAutomatic))
        return fields
    }

    /// Whether a reply could start a loop (RFC 3834). Many lists and mail servers do not set `Auto-Submitted`.
    private var isAutomatic: Bool {
        func word(_ name: String) -> String? {
            header(name).map { $0.lowercased().prefix { $0 != ";" && $0 != "(" }.filter { !$0.isWhitespace } }
        }
        let marks = ["List-Id", "List-Post", "List-Unsubscribe", "X-Autoreply", "X-Autorespond", "X-Failed-Recipients"]
        let senders = [word("from"), word("Return-Path")].compactMap { $0?.split { "<>@".contains($0) }.first }
        return word("Auto-Submitted") ?? "no" != "no" || marks.contains { header($0) != nil }
            || ["bulk", "junk", "list", "auto_reply"].contains(word("Precedence"))
            || word("Return-Path") == "<>" || senders.contains("mailer-daemon") || word("type") == "multipart/report"
    }

    /// - Returns: why the parts cannot be added.
    private func addParts(to trigger: inout JSONObject, _ warnings: inout [String]) throws -> String? {
        var (bodies, attachments, left) = ([String: MailCharset.Decoded](), [ParsedMail.Part](), Self.bodyLimit)
        for part in parsed.parts {
            guard let field = ["text/plain": "text", "text/html": "html"][part.type], part.name == nil,
                !part.isMarkedAsAttachment, part.range.count <= left
            else {
                attachments.append(part)
                continue
            }
            left -= part.range.count
            let bytes = try parsed.file.piece(at: part.range.lowerBound, limit: part.range.count, attempt)
            let label = part.charset ?? (field == "html" ? MailText.charset(ofHTML: bytes) : nil)
            var body = MailCharset.decode(bytes, label: label)
            body.text = body.text.replacingOccurrences(of: "\r\n", with: "\n")
            // Some programs split the text where an attachment stands in it.
            if bodies[field]?.text.isEmpty == false, !body.text.isEmpty { body.text = "\n" + body.text }
            bodies[field, default: MailCharset.Decoded()] += body
        }
        guard attachments.count <= MailJob.attachmentLimit else {
            return "it has more than \(MailJob.attachmentLimit) attachments"
        }
        warnings += ["text", "html"].filter { bodies[$0]?.isExact == false }.map { Self.inexact("'\($0)'") }
        let names = attachments.compactMap(\.name)
        if !names.allSatisfy(\.isExact) { warnings.append(Self.inexact("an attachment's name")) }
        if let name = names.first(where: { MailText.fileName($0.text) != $0.text }) {
            warnings.append("Attachments were renamed, like \(quoted(MailText.cut(name.text, bytes: 200)))")
        }
        var full = trigger
        full.set("attachments", .array(try attachments.enumerated().map { try store($1, number: $0 + 1) }))
        guard Self.room(in: full) > 0 else { return "the names of its attachments are too long" }
        for field in ["text", "html"] { try add(bodies[field]?.text ?? "", as: field, to: &full) }
        trigger = full
        return nil
    }

    /// What the variable has left, apart from a reserve for the warnings and the paths of the bodies.
    private static func room(in trigger: JSONObject) -> Int {
        Watch.payloadLimit - 4_096 - JSONValue.object(trigger).serialized().count
    }

    /// A body that does not fit is stored as an object instead.
    private func add(_ body: String, as field: String, to trigger: inout JSONObject) throws {
        guard JSONValue.string(body).serialized().count > max(2, Self.room(in: trigger)) else {
            return trigger.set(field, .string(body))
        }
        var rest = JSONObject()
        for member in trigger.members where member.key != field { rest.set(member.key, member.value) }
        trigger = rest
        trigger.omit(field, because: "The mail's body is too large for a variable. Read the file '\(field)Path'")
        let (name, type) = field == "text" ? ("body.txt", "text/plain") : ("body.html", "text/html")
        let path = try store(as: name, type: type + "; charset=utf-8") { try $0.write(Array(body.utf8)) }
        trigger.set(field + "Path", .string(path))
    }

    private func store(_ part: ParsedMail.Part, number: Int) throws -> JSONValue {
        let ending = part.type == "message/rfc822" ? "eml" : MediaType.fileExtension(of: part.type) ?? "bin"
        let name = part.name.flatMap { MailText.fileName($0.text) } ?? "attachment-\(number).\(ending)"
        let isUsable = part.type.utf8.count <= 127 && part.type.utf8.allSatisfy { (33..<127).contains($0) }
        let type =
            isUsable && part.type != MediaType.unknown ? part.type : MediaType.of(file: name) ?? MediaType.unknown
        let contentID = part.contentID.flatMap { $0.utf8.count <= 200 && OutgoingMail.isIdentifier($0) ? $0 : nil }
        let stored = MediaType.of(file: name) ?? MediaType.unknown
        let path = try store(parsed.file, part.range, as: "\(number)/\(name)", type: stored)
        return JSONValue(members: [
            "name": .string(name), "path": .string(path), "contentType": .string(type),
            "size": .count(part.range.count),
            "contentId": contentID.map { .string($0) } ?? .null,
        ])
    }

    private func store(_ file: FileSource, _ range: Range<Int>, as name: String, type: String) throws -> String {
        try store(as: name, type: type) { draft in
            for start in stride(from: range.lowerBound, to: range.upperBound, by: FileSource.pieceBytes) {
                try draft.write(
                    file.piece(at: start, limit: min(FileSource.pieceBytes, range.upperBound - start), attempt)
                )
            }
        }
    }

    /// Names follow from the content, so a mail that is fetched again is stored in the same place.
    private func store(as name: String, type: String, write: (FileDraft) throws -> Void) throws -> String {
        let object = ObjectPath(collection: settings.collection, name: "\(watch.schedule)/\(hash.prefix(24))/\(name)")
        let draft = try watch.context.files.target(object, contentType: type)
        try write(draft)
        return try draft.commit(.replace).place.path
    }
}
