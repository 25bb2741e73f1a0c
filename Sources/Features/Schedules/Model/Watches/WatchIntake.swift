import Basics
import JSON
import Records
import StateMachine

/// Takes the events and the cursor of a watch's holder, within one transaction.
struct WatchIntake {
    let schedule: LiveSchedule
    private let watch: WatchRecord
    private let trigger: any WatchedTrigger
    /// For how many seconds an id is remembered.
    private let memory: Int64
    /// As it was when the transaction began.
    let cursor: WatchCursorRecord

    init(_ held: (schedule: LiveSchedule, watch: WatchRecord)) throws {
        let definition = try held.schedule.definition
        guard let trigger = definition.trigger as? any WatchedTrigger else {
            throw ExecutionFault("The schedule '\(held.schedule.row.name)' has no watched trigger")
        }
        schedule = held.schedule
        watch = held.watch
        self.trigger = trigger
        memory = definition.memory
        cursor = try held.schedule.state.rows(WatchCursorRecord.self).get(held.watch.key) ?? .blank
    }

    /// Whether the stored cursor is from before this number of the holder's sequence.
    func isNew(_ sequence: Int64) -> Bool { (cursor.epoch, cursor.sequence) < (watch.epoch, sequence) }

    func save(cursor value: [UInt8], at sequence: Int64) throws {
        let row = WatchCursorRecord(key: watch.key, epoch: watch.epoch, sequence: sequence, value: try checked(value))
        try schedule.transaction.emit(WatchCursorSaved(row))
    }

    /// Applies the trigger's filter, and finds out what tells a copy of the event, and what it must follow.
    ///
    /// - Returns: nil if the event is not meant for the trigger.
    func screened(_ event: WatchedItem) -> WatchedItem? {
        var item = event
        // A run has the changes of many rows, so all runs of a table keep their order.
        if trigger is DatabaseTrigger { item.orderKey = trigger.subject }
        guard let plugin = trigger as? PluginTrigger, plugin.filter != nil || plugin.messages != nil,
            let fields = (try? JSONParser.parse(event.details))?.objectValue
        else { return item }
        do {
            let seen = plugin.messages?.markingAbsentBody(of: fields) ?? fields
            if try plugin.filter?.holds(for: seen, at: schedule.now, in: schedule.transaction) == false { return nil }
        } catch {
            item.failure = event.failure ?? error.reason
        }
        if event.position.isEmpty, schedule.comparesContent { item.content = plugin.messages?.content(of: fields) }
        item.isRedelivered = fields["redelivered"] == .bool(true)
        item.orderKey = plugin.messages?.orderKey(of: fields).map { String(decoding: $0.serialized(), as: UTF8.self) }
        return item
    }

    /// Takes an event that is known to be new, and does not remember its id.
    func take(_ event: WatchedItem) throws -> ScheduleAnswer.Outcome {
        guard try hasRoom(for: event) else { return .queueFull }
        _ = try admit(event)
        return .created
    }

    /// Takes an event unless its id has come before.
    func takeOnce(_ event: WatchedItem) throws -> ScheduleAnswer.Outcome {
        // The same id on another server, or in another table or folder, is another event.
        let source = watch.idPrefix + trigger.source
        func stored(_ id: String) -> String { Digest.hexadecimal(Digest.of(Array("\(source)\n\(id)".utf8))) }
        if let content = event.content { return try takeUnlessCopy(event, id: stored(event.id), content: content) }
        let name = trigger.identity(ofEvent: event.id)
        let identity = stored(name)
        let file = trigger.fileName(ofEvent: event.id)
        var delivery = try schedule.lastDelivery(identity, latestOf: name == event.id ? file : nil)
        // It may have come before `deduplicateBy` was set.
        if delivery == nil, name != event.id { delivery = try schedule.lastDelivery(stored(event.id)) }
        // A file whose run did not complete may be uploaded again. Its time tells that from a repeated report.
        let time = file.flatMap { _ in (try? JSONParser.parse(event.details))?.objectValue?["modified"]?.stringValue }
        let isKnown =
            delivery.map { $0.repeatsUntil > schedule.now && ($0.outcome == nil || $0.stamp == time) } ?? false
        if !isKnown {
            guard try hasRoom(for: event) else { return .queueFull }
            delivery = try admit(event).map { schedule.delivery($0, id: identity, name: file, stamp: time) }
        }
        // An event that keeps coming, like a file that stays where it is, is never forgotten.
        if var delivery, delivery.repeatsUntil < schedule.now + memory * 500 {
            delivery.repeatsUntil = schedule.now + memory * 1_000
            delivery.expiresAt = delivery.repeatsUntil
            try schedule.transaction.emit(DeliverySaved(delivery))
        }
        return isKnown ? .duplicate : .created
    }

    private func takeUnlessCopy(_ event: WatchedItem, id: String, content: String) throws -> ScheduleAnswer.Outcome {
        let known = try schedule.deliveries(of: id, mayBeLate: event.isRedelivered)
        if known.contains(where: { $0.content == content || $0.content == nil && event.isRedelivered }) {
            return .duplicate
        }
        guard try hasRoom(for: event) else { return .queueFull }
        var own = event
        if !known.isEmpty { own.id += "#" + content.prefix(12) }
        guard let key = try admit(own) else { return .created }
        var delivery = DeliveryRecord(key: key, scheduleKey: schedule.row.key, runID: id)
        delivery.content = content
        delivery.repeatsUntil = schedule.now + memory * 1_000
        delivery.expiresAt = delivery.repeatsUntil
        try schedule.transaction.emit(DeliverySaved(delivery))
        return .created
    }

    /// How many events the schedule takes at least.
    var room: Int64 {
        get throws { try schedule.takesEvent ? max(1, schedule.row.limits.queued - schedule.progress.queued) : 0 }
    }

    private func hasRoom(for event: WatchedItem) throws -> Bool {
        try event.failure == nil ? schedule.takesEvent : !schedule.isFullOfLetters
    }

    private func admit(_ event: WatchedItem) throws -> Key? {
        let run = schedule.run(for: event.id, cause: type(of: trigger).cause, details: try checked(event.details))
        let orderKey = event.orderKey ?? trigger.fileName(ofEvent: event.id)
        guard let failure = event.failure else { return try schedule.admit(run, orderKey: orderKey) }
        return try schedule.setAside(run, because: failure, orderKey: orderKey)
    }

    private func checked(_ json: [UInt8]) throws(Rejection) -> [UInt8] {
        guard (try? JSONParser.parse(json, limits: JSONLimits(depth: 50))) != nil else {
            throw .invalid("'trigger' and 'cursor' must be nested at most 50 deep")
        }
        return json
    }
}
