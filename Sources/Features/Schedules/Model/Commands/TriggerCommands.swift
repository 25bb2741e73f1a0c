import Basics
import JSON
package import Records
package import StateMachine

/// A node asks for the secret of a webhook, as it is stored: encrypted with a key that only nodes have.
package struct ShowWebhookSecret: ScheduleCommand {
    package static let number: UInt16 = 197
    package static let name = "SHOW_WEBHOOK_SECRET"
    package static let blank = Self(ScheduleAddress())

    package var target: ScheduleAddress

    package init(_ target: ScheduleAddress) { self.target = target }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
    }

    /// It needs no receipt, and writes nothing to the log.
    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        .content(WebhookSecret(sealed: try transaction.state.schedule(target.name, tenantID: tenantID)?.secret ?? []))
    }
}

extension ScheduleAddress {
    /// Binds a webhook's encrypted secret to its schedule.
    package var secretContext: [UInt8] {
        JSONValue(members: ["webhook": .string(name), "tenantId": .string(tenantID)]).serialized()
    }
}

package struct WebhookSecret: AnswerKind, FieldCoded {
    package static let number: UInt16 = 183
    package static let blank = Self(sealed: [])

    /// Empty if there is no such webhook, or it has no secret.
    package var sealed: [UInt8]
    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.blob("sealed", &sealed)
    }
}

/// A request to a schedule's webhook, signed as Standard Webhooks are. It is unauthenticated: the node that receives it
/// calls `verify`, as only nodes can decrypt the secret (`docs/internals/runners.md`).
package struct DeliverWebhook: ScheduleCommand {
    package static let number: UInt16 = 188
    package static let name = "DELIVER_WEBHOOK"
    package static let blank = Self(ScheduleAddress(), id: "", timestamp: 0, body: [])
    /// Seconds by which a request may be early or late.
    private static let tolerance: Int64 = 300

    /// The only rejection that an unauthenticated sender gets.
    package static let unsigned = Rejection(
        .forbidden,
        "The request is not signed with the secret of a webhook of this name"
    )

    package var target: ScheduleAddress
    private var id: String
    private var timestamp: Int64
    /// The stored secret that it was found to be signed with.
    private var secret: [UInt8] = []
    private var body: [UInt8]

    /// - Parameter timestamp: seconds since 1970.
    package init(_ target: ScheduleAddress, id: String, timestamp: Int64, body: [UInt8]) {
        (self.target, self.id, self.timestamp, self.body) = (target, id, timestamp, body)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("id", &id)
        try visitor.field("timestamp", &timestamp)
        try visitor.blob("secret", &secret)
        try visitor.blob("body", &body)
    }

    package var byteCount: Int { body.count }
    package var sizeRefusal: Rejection? {
        refusal(of: body, over: LiveSchedule.payloadLimit, "a body") ?? refusal(of: Array(id.utf8), over: 256, "an id")
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        transaction.work += body.count / 4_096
        // An unauthenticated sender does not learn whether the schedule exists.
        guard let row = try transaction.state.schedule(target.name, tenantID: tenantID), !secret.isEmpty,
            secret == row.secret
        else { throw Self.unsigned }
        let now = transaction.now.seconds
        guard (now - Self.tolerance...now + Self.tolerance).contains(timestamp) else {
            throw Rejection(
                .forbidden,
                "The 'webhook-timestamp' must be within five minutes of \(now). Sign the request again"
            )
        }
        let schedule = LiveSchedule(row, in: transaction)
        let details = JSONValue(members: ["id": .string(id), "body": try content()])
        let run = schedule.run(for: id, cause: .webhook, details: details.serialized(), by: transaction.caller)
        let definition = try schedule.definition
        let compared = (definition.trigger as? WebhookTrigger)?.ignoresContent == true ? nil : run.variables
        // A request that somebody has recorded is known for as long as its timestamp would pass.
        let memory = max(definition.memory, 2 * Self.tolerance + 1)
        let outcome = try schedule.admitOnce(run, content: compared, remembering: memory) {
            guard !schedule.isFullOfLetters, try schedule.hasRoom || row.limits.queued == 0 else {
                throw schedule.queueIsFull
            }
        }
        try schedule.save()
        return .content(ScheduleAnswer(key: row.key, outcome: outcome))
    }

    /// Marks the request as verified for as long as the webhook has this secret, if one of the signatures is valid.
    ///
    /// - Parameter key: `sealed`, decrypted.
    package mutating func verify(_ signatures: [[UInt8]], key: [UInt8], sealed: [UInt8]) -> Bool {
        // With a dot in the id, the same signed text could be cut into another id, timestamp and body.
        guard !key.isEmpty, !id.isEmpty, !id.utf8.contains(UInt8(ascii: ".")) else { return false }
        let expected = Digest.signature(of: Array("\(id).\(timestamp).".utf8) + body, key: key)
        guard signatures.contains(where: { Digest.areEqual($0, expected) }) else { return false }
        secret = sealed
        return true
    }

    /// The body as JSON, or else as a text.
    private func content() throws(Rejection) -> JSONValue {
        if let value = try? JSONParser.parse(body, limits: JSONLimits(depth: 100)) { return value }
        guard let text = String(validating: body, as: UTF8.self) else { throw .invalid("The body must be UTF-8") }
        return .string(text)
    }
}
