import Hashing
import Identifiers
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

/// A node has claimed a file for a schedule, and asks what is to become of it. It asks again until the run is over:
/// the first time starts the run, whichever node asks.
package struct OfferFile: ScheduleCommand {
    package static let number: UInt16 = 189
    package static let name = "OFFER_FILE"
    package static let blank = Self(ScheduleAddress(), claim: "", fileName: "", path: "", size: 0, sha256: "")

    package var target: ScheduleAddress
    private var claim: String
    private var fileName: String
    package var path: String
    package private(set) var size: Int64
    private var sha256: String

    /// - Parameters:
    ///   - claim: drawn at random when the file was taken.
    ///   - fileName: the one that it had before.
    ///   - path: where it is now.
    package init(_ target: ScheduleAddress, claim: String, fileName: String, path: String, size: Int64, sha256: String)
    {
        (self.target, self.claim, self.fileName) = (target, claim, fileName)
        (self.path, self.size, self.sha256) = (path, size, sha256)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("claim", &claim)
        try visitor.field("fileName", &fileName)
        try visitor.field("path", &path)
        try visitor.field("size", &size)
        try visitor.field("sha256", &sha256)
    }

    /// It may be repeated, so it needs no receipt, and asking writes nothing to the log.
    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let schedule = try schedule(in: transaction)
        let deliveries = transaction.state.rows(DeliveryRecord.self)
        if let known = try deliveries.scan(DeliveryRecord.claimed, [.text(claim)], limit: 1).first {
            return .content(try verdict(on: known, in: transaction.state))
        }
        guard schedule.row.source == FileTrigger.source else {
            throw Rejection(.invalidState, "The schedule '\(target.name)' takes no files")
        }
        let details = JSONValue(members: [
            "name": .string(fileName), "path": .string(path), "size": .int(size), "sha256": .string(sha256),
        ])
        let named = schedule.run(for: "\(fileName)#\(sha256.prefix(32))", cause: .file, details: details.serialized())
        let trigger = FileTrigger(definition: schedule.row.definition)
        let ignoresNames = trigger?.ignoresNames ?? false
        let run = ignoresNames ? schedule.run(for: sha256, cause: .file, details: details.serialized()) : named
        var verdict = FileVerdict(.wait)
        // It may have come before `deduplicateBy` was set.
        if try schedule.isRepetition(run) || ignoresNames && schedule.isRepetition(named) {
            try schedule.noteRepetition(run)
            var own = DeliveryRecord(key: transaction.newKey(), scheduleKey: schedule.row.key, claim: claim)
            (own.outcome, own.expiresAt) = (.completed, transaction.now + DeliveryRecord.longestMemory * 1_000)
            try transaction.emit(DeliverySaved(own))
            verdict = FileVerdict(.done)
        } else if try schedule.takesEvent {
            if trigger?.collection != nil, path.hasPrefix("/") { return .content(FileVerdict(.collection)) }
            try schedule.deliver(run, remembering: schedule.definition.memory, claim: claim, orderKey: fileName)
        }
        try schedule.save()
        return .content(verdict)
    }

    private func verdict(on delivery: DeliveryRecord, in state: any GroupState) throws -> FileVerdict {
        let run = try state.rows(RunRecord.self).get(delivery.key)
        guard let outcome = delivery.outcome else {
            if try state.isDeadLetter(delivery.key) { return FileVerdict(.wait, reason: "it is a dead letter") }
            return run == nil
                ? FileVerdict(.failed, reason: "its schedule was deleted during its run") : FileVerdict(.wait)
        }
        guard outcome != .completed else { return FileVerdict(.done) }
        let details = [run?.instanceKey.map { "process instance \($0)" }, run?.reason].compactMap { $0 }
        return FileVerdict(
            .failed,
            reason: (["run \(delivery.runID) is \(outcome.word)"] + details).joined(separator: "; ")
        )
    }
}

/// What is to become of a file that a node has claimed.
package struct FileVerdict: AnswerKind, FieldCoded {
    /// Where it goes.
    package enum Place: UInt8, NumberedWord {
        /// Nowhere yet.
        case wait = 0
        case done = 1
        case failed = 2
        /// A copy goes to the trigger's collection, and is then offered in its place.
        case collection = 3
    }

    package static let number: UInt16 = 182
    package static let blank = Self(.wait)

    package var place: Place
    /// Why it has failed, or why it waits for an operator.
    package var reason: String?
    package var receipt: Receipt? { nil }

    init(_ place: Place, reason: String? = nil) { (self.place, self.reason) = (place, reason) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("place", &place)
        try visitor.field("reason", &reason)
    }
}
