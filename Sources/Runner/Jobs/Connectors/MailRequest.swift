import CommandLineClient
import ConnectorKit
import JSON
import JobKit
import Mail

/// The mail connector's action `sendEmailSmtp`, as a `mail` job.
struct MailRequest: ConnectorRequest {
    let servers: [(host: String, port: Int)]
    private let connection: Connection
    private let arguments: JSONFields
    private let attachments: [Document]

    init(_ inputs: JSONValue) throws {
        let action = inputs.member("data")?.member("smtpAction") ?? .null
        let security = inputs.input("data.smtpConfig.smtpCryptographicProtocol")
        let host = try inputs.requiredInput("data.smtpConfig.smtpHost")
        let port = inputs.input("data.smtpConfig.smtpPort") ?? (security == "SSL" ? "465" : "587")
        guard AllowedHosts.isHost(host), let number = UInt16(port) else {
            throw JobFailure.invalid("'smtpHost' must be one host name, and 'smtpPort' a number up to 65535")
        }
        let logsIn = inputs.input("authentication.type") != "noAuth"
        let settings = JSONFields(texts: [
            "url": "\(security == "SSL" ? "smtps" : "smtp")://\(host):\(number)", "tls": String(security != "NONE"),
            "from": try inputs.requiredInput("data.smtpAction.from"),
            "user": logsIn ? inputs.input("authentication.username") : nil,
        ])
        let secrets = JSONFields(texts: ["password": logsIn ? inputs.input("authentication.password") : nil])
        connection = try Connection(checking: SMTPConnection.self, settings: settings, secrets: secrets)
        servers = [(host, Int(number))]
        let form = action.input("contentType")
        var arguments = JSONFields(texts: [
            "subject": action.input("subject"), "text": form == "HTML" ? nil : action.input("body"),
            "html": form == "PLAIN" ? nil : action.input("htmlBody"),
        ])
        for name in ["to", "cc", "bcc"] { arguments[name] = action.member(name).map(Self.addresses) }
        var headers = JSONFields()
        for header in try action.texts("headers").members {
            switch header.key.lowercased() {
            case "reply-to": arguments["replyTo"] = Self.addresses(header.value)
            case "in-reply-to": arguments["inReplyTo"] = header.value
            default: headers[header.key] = header.value
            }
        }
        arguments["headers"] = headers.value
        self.arguments = arguments
        let given = action.input("attachments") == nil ? nil : action.member("attachments")
        attachments = try given.map(Self.documents) ?? []
    }

    /// A form's file picker gives a list, so lists of lists are common. Nothing else may name a file of the runner.
    private static func documents(in value: JSONValue) throws -> [Document] {
        if let items = value.arrayValue { return try items.flatMap(documents) }
        if let document = Document(value) { return [document] }
        throw JobFailure.invalid("'attachments' has \(value.kindName), not a document. Give references to documents")
    }

    /// A list as it is. A text is cut at the commas that follow an address, since a name may have one too.
    private static func addresses(_ value: JSONValue) -> JSONValue {
        guard let text = value.stringValue else { return value }
        var found: [String] = []
        for part in text.split(separator: ",") where !part.allSatisfy(\.isWhitespace) {
            if found.last?.contains("@") == false {
                found[found.count - 1] += "," + part
            } else {
                found.append(String(part))
            }
        }
        return .array(found.map { .string($0) })
    }

    func run(_ context: JobContext) async throws -> JSONValue {
        context.attempt.use(connection)
        var (arguments, files) = (arguments, [JSONValue]())
        guard attachments.count <= MailJob.attachmentLimit else {
            throw JobFailure.tooLarge("A mail can have \(MailJob.attachmentLimit) attachments. Send several mails")
        }
        for document in attachments {
            let path = try await document.path(context.cluster)
            let file = JSONFields(texts: ["path": path, "name": document.fileName, "contentType": document.contentType])
            files.append(file.value)
        }
        if !files.isEmpty { arguments["attachments"] = .array(files) }
        // Not against the job's declaration, which has no headers.
        let with = try JobArguments(arguments.value, path: "data.smtpAction")
        try MailJob.check(with)
        let result = try await MailJob.run(with, context)
        return JSONValue(members: [
            "subject": arguments["subject"] ?? .null, "sent": .bool(true),
            "messageId": result.member("messageId") ?? .null,
        ])
    }
}
