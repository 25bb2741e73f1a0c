package import Basics
package import Records

/// An instance that the first group of instances asks another group to start (`docs/internals/groups.md`).
package struct RemoteStart: Hashable, Sendable {
    /// Of the run that it is for. A start event uses a new key.
    var key = Key(0)
    /// Names its definition by key, so that the version is the one that was the latest when it fired.
    var creation = Command.CreateInstance.blank
    /// The start event that has fired; nil for a run, which starts at the none start event and is reported on.
    var eventID: String?
    /// Why the receiver rejected it a moment ago. That is reported in place of the start.
    var refusal: String?
    /// Set for a run that publishes a message instead. `creation` then has only the variables, tenant and sender.
    var messageName: String?
    var messageID: String?
    var correlationKey: String?
    var timeToLive: Int64?

    var message: Command.PublishMessage? {
        guard let messageName else { return nil }
        return Command.PublishMessage(
            name: messageName,
            correlationKey: correlationKey ?? "",
            timeToLiveMilliseconds: timeToLive ?? 0,
            messageID: messageID,
            variables: creation.variables,
            tenantID: creation.tenantID
        )
    }

    var slot: Slot {
        if let correlationKey { return Slot(of: correlationKey, tenantID: creation.tenantID) }
        return creation.slot ?? Slot(of: "\(key)", tenantID: creation.tenantID)
    }

    var definitionKey: Key {
        if case .key(let key) = creation.definition { key } else { Key(0) }
    }
}

extension RemoteStart: FieldCoded {
    package static let blank = RemoteStart()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("key", &key)
        try creation.fields(&visitor)
        try visitor.field("startEventId", &eventID)
        try visitor.field("refusal", &refusal)
        try visitor.field("messageName", &messageName, since: 5)
        try visitor.field("messageId", &messageID, since: 5)
        try visitor.field("correlationKey", &correlationKey, since: 5)
        try visitor.field("timeToLive", &timeToLive, since: 5)
    }
}

/// A report to the first group of instances about a run that it started in another group.
package enum RunReport: Hashable, Sendable {
    case started(run: Key, instance: Key)
    /// `isQuarantined` says that the attempt crashed the server, as the next one probably would.
    case refused(run: Key, reason: String, isQuarantined: Bool)
    /// When the newest open incident in or below the instance was raised; nil if none is left.
    case incident(instance: Key, raisedAt: GroupTime?)
    case ended(instance: Key, isCompleted: Bool)
    /// In place of `ended`, if the run has ended itself as failed. Since feature level 4.
    case failed(instance: Key, reason: String)
    /// It waits for a person, a message or a time. Since feature level 5.
    case waits(instance: Key)
    /// In place of `started`, for a run that publishes a message. Since feature level 5.
    case published(run: Key)
    /// Only release 0.5.0 sends it, and it is ignored.
    case warned(instance: Key, elementID: String)
    /// It is run again, and cancelled next. Since feature level 6.
    case replaced(instance: Key, by: Key)
}

extension RunReport: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .started(let run, let instance):
            writer.writeStep(0, run)
            writer.write(instance)
        case .refused(let run, let reason, let isQuarantined):
            writer.writeStep(1, run)
            writer.write(reason)
            writer.write(isQuarantined)
        case .incident(let instance, let time):
            writer.writeStep(2, instance)
            writer.write(time != nil)
            if let time { writer.write(time) }
        case .ended(let instance, let isCompleted):
            writer.writeStep(3, instance)
            writer.write(isCompleted)
        case .failed(let instance, let reason):
            writer.writeStep(4, instance)
            writer.write(reason)
        case .waits(let instance): writer.writeStep(5, instance)
        case .published(let run): writer.writeStep(6, run)
        case .warned(let instance, let elementID):
            writer.writeStep(7, instance)
            writer.write(elementID)
        case .replaced(let instance, let successor):
            writer.writeStep(8, instance)
            writer.write(successor)
        }
    }

    package init(from reader: inout ByteReader) throws {
        let (kind, key) = (try reader.byte(), try reader.key())
        switch kind {
        case 0: self = .started(run: key, instance: try reader.key())
        case 1: self = .refused(run: key, reason: try reader.string(), isQuarantined: try reader.bool())
        case 2: self = .incident(instance: key, raisedAt: try reader.bool() ? reader.groupTime() : nil)
        case 3: self = .ended(instance: key, isCompleted: try reader.bool())
        case 4: self = .failed(instance: key, reason: try reader.string())
        case 5: self = .waits(instance: key)
        case 6: self = .published(run: key)
        case 7: self = .warned(instance: key, elementID: try reader.string())
        case 8: self = .replaced(instance: key, by: try reader.key())
        default: throw DecodingFailure("Unknown kind of report on a run: \(kind)")
        }
    }
}

extension Transfer {
    /// The transfer to apply instead after a rejection, if this starts a run. Otherwise it would block all later
    /// transfers.
    func refused(because reason: String) -> Transfer? {
        func refused(_ start: RemoteStart) -> SlotChange? {
            guard start.eventID == nil, start.refusal == nil else { return nil }
            var start = start
            start.refusal = reason
            return .start(start)
        }
        switch self {
        case .slots(.change(.start(let start), let epoch)):
            return refused(start).map { .slots(.change($0, epoch: epoch)) }
        case .slots(.bounce(.start(let start), let run)): return refused(start).map { .slots(.bounce($0, run)) }
        default: return nil
        }
    }
}
