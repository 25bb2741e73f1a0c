import Basics
import JSON
import Records
import Runners
import StateMachine
import Subscriptions

@testable import Schedules

/// Sends events to one kind of trigger, as its real source does.
enum EventSource: CaseIterable {
    case webhook, after, message, localFile, remoteFile, object, database, mailbox, event, plugin
    /// Plug-ins that send batches. A repeated event is recognised by its id in a queue, and by the cursor in a topic.
    case queue, topic

    static let secret = Array("a secret of twenty-four bytes".utf8)

    /// It has no default, so a new kind of trigger does not compile until it has a source here.
    static func sources(of cause: RunCause) -> [EventSource] {
        switch cause {
        case .time, .catchUp, .backfill, .manual: []
        case .webhook: [.webhook]
        case .after: [.after]
        case .message: [.message]
        case .file: [.localFile, .remoteFile]
        case .object: [.object]
        case .database: [.database]
        case .mailbox: [.mailbox]
        case .event: [.event]
        case .plugin: [.plugin, .queue, .topic]
        }
    }

    /// Its part of a definition.
    var trigger: String {
        switch self {
        case .webhook: #""webhook":{}"#
        case .after: #""after":{"schedule":"first"}"#
        case .message: #""message":{"name":"m"}"#
        case .localFile: #""file":{}"#
        case .remoteFile: #""file":{"connection":"sftp"}"#
        case .object: #""object":{"collection":"in"}"#
        case .database: #""database":{"connection":"sqlite","table":"t"}"#
        case .mailbox: #""mailbox":{"connection":"imap"}"#
        case .event: #""event":{"type":"ordered"}"#
        case .plugin, .queue, .topic: #""plugin":{"trigger":"acme.orders"}"#
        }
    }

    static func connect(_ world: ScheduleWorld, tenantID: String) throws {
        for type in ["sftp", "sqlite", "imap"] {
            var row = ConnectionRecord.blank
            (row.name, row.tenantID, row.type) = (type, tenantID, type)
            try world.send(SaveConnection(row))
        }
    }

    /// Creates what the triggers refer to.
    static func prepare(_ world: ScheduleWorld, tenantID: String) throws {
        try connect(world, tenantID: tenantID)
        let definition = ScheduleWorld.definition(#""every":"P1D","timeZone":"UTC","keepRuns":1"#, of: "quick")
        try world.send(SaveSchedule(ScheduleAddress("first", tenantID: tenantID), definition: definition))
    }

    /// - Returns: the ids that were accepted.
    func send(all ids: [String], to target: ScheduleAddress, in world: ScheduleWorld) throws -> [String] {
        guard self == .queue || self == .topic else { return try ids.filter { try send($0, to: target, in: world) } }
        var accepted: [String] = []
        for start in stride(from: 0, to: ids.count, by: DeliverWatchedEvents.countLimit) {
            let batch = Array(ids[start...].prefix(DeliverWatchedEvents.countLimit))
            let taken = try sendBatch(batch, to: target, in: world)
            accepted.append(contentsOf: batch.prefix(taken))
        }
        return accepted
    }

    /// Some of the events are unreadable. The leader fails before it responds, so the batch is sent twice.
    ///
    /// - Returns: how many of them the source will not send again.
    private func sendBatch(_ ids: [String], to target: ScheduleAddress, in world: ScheduleWorld) throws -> Int {
        guard let token = try Self.takeWatch(in: world) else { return 0 }
        let events = ids.map { id -> WatchedItem in
            let json = JSONValue(members: ["order": .string(id)]).serialized()
            var event = WatchedItem(id: id, details: json)
            if self == .topic { event.position = json }
            if id.firstRange(of: "3-") != nil { event.failure = "It cannot be read" }
            return event
        }
        let command = DeliverWatchedEvents(target, token: token, sequence: 1, events: events)
        try world.send(command)
        try world.changeLeader()
        let answer = try JSONParser.parse(try world.send(command)?.as(WatchAnswer.self)?.json ?? [])
        if self == .queue { return Int(answer.objectValue?["taken"]?.int64Value ?? 0) }
        let cursor = try world.state.rows(WatchCursorRecord.self).scan(limit: .max).first
        guard let last = cursor?.members["order"]?.stringValue, let place = ids.firstIndex(of: last) else { return 0 }
        return place + 1
    }

    /// Sends an event that has `id` in its content.
    ///
    /// - Returns: false if the source is told to try again.
    func send(_ id: String, to target: ScheduleAddress, in world: ScheduleWorld) throws -> Bool {
        let (json, tenantID) = (JSONValue(members: ["order": .string(id)]).serialized(), target.tenantID)
        switch self {
        case .webhook: return try post(id, json, to: target, in: world)
        case .after:
            try world.engineStep { transaction in
                let first = LiveSchedule(
                    try transaction.state.existingSchedule("first", tenantID: tenantID),
                    in: transaction
                )
                try first.end(first.enqueue(first.run(id, cause: .manual, at: transaction.now)), as: .completed)
                try first.save()
            }
        case .message:
            try world.engineStep { transaction in
                try Scheduler.messagePublished(named: "m", tenantID: tenantID, in: transaction) {
                    PublishedMessage(key: transaction.newKey(), name: "m", correlationKey: id, id: nil, variables: [])
                }
            }
        case .object:
            try world.engineStep { transaction in
                let object = StoredObject(key: transaction.newKey(), name: id, collection: "in")
                try Scheduler.objectStored(object, tenantID: tenantID, in: transaction)
            }
        case .localFile:
            try world.send(OfferFile(target, claim: id, fileName: id, path: "/p", size: 1, sha256: "x"))
            return try !world.state.rows(DeliveryRecord.self).scan(DeliveryRecord.claimed, [.text(id)]).isEmpty
        case .event:
            let event = TriggeringEvent(id: id, processID: nil, json: json, cursor: "")
            return try Self.deliver([event], to: target, in: world) == 1
        case .remoteFile, .database, .mailbox, .plugin:
            guard let token = try Self.takeWatch(in: world) else { return false }
            var command = DeliverWatchedEvent(target, token: token, sequence: 1)
            (command.eventID, command.details) = (id, json)
            return try world.send(command)?.as(ScheduleAnswer.self)?.outcome == .created
        case .queue, .topic: return try sendBatch([id], to: target, in: world) == 1
        }
        return true
    }

    func post(_ id: String, _ body: [UInt8], to target: ScheduleAddress, in world: ScheduleWorld) throws -> Bool {
        let time = world.now.seconds
        var request = DeliverWebhook(target, id: id, timestamp: time, body: body)
        let signature = Digest.signature(of: Array("\(id).\(time).".utf8) + body, key: Self.secret)
        _ = request.verify([signature], key: Self.secret, sealed: Self.secret)
        do {
            try world.send(request)
            return true
        } catch let rejection as Rejection where rejection.code == .invalidState {
            return false
        }
    }

    /// - Returns: how many were taken; nil if the schedule has no subscription.
    @discardableResult
    static func deliver(_ events: [TriggeringEvent], to target: ScheduleAddress, in world: ScheduleWorld) throws
        -> Int64?
    {
        let address = SubscriptionAddress("schedule:\(target.name)", tenantID: target.tenantID)
        guard let row = try world.state.eventSubscription(address) else { return nil }
        return try world.send(DeliverEvents(to: row, events))?.as(SubscriptionAnswer.self)?.changed
    }

    /// - Returns: its token.
    static func takeWatch(in world: ScheduleWorld) throws -> String? {
        var poll = PollWatches(runner: "a", lease: 30_000)
        poll.types = ["file", "database", "mailbox", "acme.orders"].map { "thalweg:watch-" + $0 }
        let json = try JSONParser.parse(try world.send(poll)?.as(WatchAnswer.self)?.json ?? [])
        return json.objectValue?["watches"]?.arrayValue?.first?.objectValue?["watchToken"]?.stringValue
    }
}
