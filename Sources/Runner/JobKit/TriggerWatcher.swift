import Basics
package import JSON
import ProcessKit
import Synchronization

/// Watches an outside system for the events of one kind of trigger. Each has a line in `BuiltInJobs.watchers`.
package protocol TriggerWatcher: SendableMetatype {
    /// The property of a schedule that selects the trigger, like `mailbox`.
    static var kind: String { get }

    /// Whether a runner asks for such watches at all. By default it does if it allows any host.
    static func isAllowed(by allowances: Allowances) -> Bool

    /// Runs until its task is cancelled; blocking work notices that through `Attempt.check`.
    ///
    /// - Throws: why it cannot continue. That is shown on the schedule, and the watch is started again after a
    ///   back-off. After `NOT_ALLOWED` it is left to other runners.
    static func watch(_ watch: Watch) async throws
}

extension TriggerWatcher {
    package static func isAllowed(by allowances: Allowances) -> Bool { !allowances.hosts.isEmpty }
}

/// A watcher's channel to the cluster. Every call is retried until it is committed, and throws once the watch is lost.
package protocol WatchChannel: Sendable {
    /// - Returns: false if the event has been delivered before.
    func deliver(id: String, trigger: JSONValue, cursor: JSONValue?) async throws -> Bool
    /// - Returns: how many of the events were new.
    func deliver(_ events: [WatchedEvent]) async throws -> Int
    func room() async throws -> Int
    func save(cursor: JSONValue) async throws
    func markHealthy()
    func show(note: String?)
    /// Shows a warning on the schedule, after the note.
    func warn(_ warning: String)
}

/// An event of a watched system.
package struct WatchedEvent: Sendable {
    package var id: String
    /// The run's variable `trigger`.
    package var trigger: JSONValue
    /// Members to set in the cursor, in the same transaction. The id is then not remembered.
    package var position: JSONObject?
    /// Why it becomes a dead letter instead of starting a run.
    package var failure: String?

    package init(id: String, trigger: JSONValue) {
        self.id = id
        self.trigger = trigger
    }
}

/// One schedule's trigger, for as long as this runner holds it.
package final class Watch: Sendable {
    /// The most bytes of JSON in the `trigger` of an event. A run starts with at most 3 MiB, and has other variables.
    package static let payloadLimit = (3 << 20) - (128 << 10)
    /// Where an event goes that is too large for a variable, or nested too deeply.
    private static let eventCollection = "events"
    private static let depthLimit = 50
    private static let idLimit = 1_024

    /// The schedule's name.
    package let schedule: String
    /// Unique in the cluster: a schedule that is deleted and created again has another.
    package let scheduleKey: String
    package let tenantID: String
    /// Milliseconds since 1970 at which the settings were saved, or earlier ones that were never watched.
    package let savedAt: Int64?
    /// A restored cluster has a new one. Nil, like `savedAt`, if the node is of an earlier release.
    package let clusterID: String?
    /// The object under the trigger's kind, as the user wrote it, with durations like `PT5S`. The model has checked it.
    package let settings: JSONValue
    /// Its attempt holds the trigger's connection, and has a higher `number` than that of every earlier holder.
    package let context: JobContext
    /// Whether the trigger is deleted. Its watcher delivers what waits, and then sets `isDrained` in the cursor.
    package let isEnding: Bool
    private let channel: any WatchChannel
    private let stored: Mutex<JSONValue>

    /// - Parameter grant: the cluster's response to the runner that took the watch.
    package init(_ grant: JSONObject, context: JobContext, channel: any WatchChannel) {
        schedule = grant["name"]?.stringValue ?? ""
        scheduleKey = grant["scheduleKey"]?.stringValue ?? ""
        tenantID = grant["tenantId"]?.stringValue ?? ""
        savedAt = grant["savedAt"]?.int64Value
        clusterID = grant["clusterId"]?.stringValue
        settings = grant["settings"] ?? .null
        isEnding = grant["isEnding"] == .bool(true)
        stored = Mutex(grant["cursor"] ?? .null)
        (self.context, self.channel) = (context, channel)
    }

    /// The settings, for reading by name.
    package var arguments: JobArguments {
        get throws { try JobArguments(settings, path: "trigger") }
    }

    /// The last cursor that was committed. Null at first, and after the trigger was pointed at something else.
    package var cursor: JSONValue { stored.withLock { $0 } }

    /// Commits a run for an event together with the cursor, and waits while the schedule's queue is full. An id starts
    /// at most one run within the schedule's `rememberFor`.
    ///
    /// - Parameters:
    ///   - trigger: the run's variable `trigger`.
    ///   - cursor: nil keeps the stored one. It is committed for a repeated event too.
    /// - Returns: false if the event has been delivered before.
    @discardableResult
    package func deliver(id: String, trigger: JSONValue, cursor: JSONValue? = nil) async throws -> Bool {
        let event = try await prepared(WatchedEvent(id: id, trigger: trigger))
        let isNew = try await channel.deliver(id: event.id, trigger: event.trigger, cursor: cursor)
        if let cursor { stored.withLock { $0 = cursor } }
        return isNew
    }

    /// Commits the runs of several events in their order, with few entries in the cluster's log.
    ///
    /// - Returns: how many of them were new.
    package func deliver(_ events: [WatchedEvent]) async throws -> Int {
        var ready: [WatchedEvent] = []
        for event in events { ready.append(try await prepared(event)) }
        let created = try await channel.deliver(ready)
        let positions = events.compactMap(\.position)
        guard !positions.isEmpty else { return created }
        stored.withLock { cursor in
            var members = cursor.objectValue ?? JSONObject()
            for member in positions.flatMap(\.members) { members.set(member.key, member.value) }
            cursor = .object(members)
        }
        return created
    }

    /// How many events the schedule takes now without waiting.
    package func room() async throws -> Int { try await channel.room() }

    /// Where a watcher may store content that is too large for an event.
    package var eventFolder: String { "object://\(Self.eventCollection)/\(schedule)" }

    /// The bytes that JSON counts as against the cluster's limits. The cluster writes out a number like `1e30`.
    package static func size(of json: [UInt8]) -> Int {
        max(json.count, CanonicalJSON.textKeepingPoints(json[...]).count)
    }

    /// The event in a form that the cluster takes, so that it holds up no other.
    private func prepared(_ event: WatchedEvent) async throws -> WatchedEvent {
        var ready = event
        if event.id.utf8.count > Self.idLimit { ready.id = Digest.hexadecimal(Digest.of(Array(event.id.utf8))) }
        ready.failure = event.failure.map { String(context.attempt.secrets.masked($0).unicodeScalars.prefix(500)) }
        ready.trigger = Self.masked(event.trigger, by: context.attempt.secrets.forEvents)
        if ready.trigger != event.trigger {
            channel.warn("the event '\(ready.id.prefix(80))' contained a credential, which was replaced by ***")
        }
        let json = ready.trigger.serialized()
        if Self.size(of: json) <= Self.payloadLimit,
            (try? JSONParser.parse(json, limits: JSONLimits(depth: Self.depthLimit))) != nil
        {
            return ready
        }
        let name = "\(schedule)/\(Digest.hexadecimal(Digest.of(json))).json"
        let object: (path: String, size: Int)
        do {
            object = try await store(collection: Self.eventCollection, name: name, contentType: "application/json") {
                try $0.write(json)
            }
        } catch let failure as JobFailure {
            // With this code, a plug-in knows that nothing of its batch was delivered.
            throw JobFailure("NOT_STORED", "A large event cannot be stored: \(failure)")
        }
        var reference = JSONObject()
        reference.set("eventPath", .string(object.path))
        reference.set("size", .int(Int64(object.size)))
        reference.omit("*", because: "The event is too large or too deep for a variable. Read the file 'eventPath'")
        ready.trigger = .object(reference)
        return ready
    }

    /// The paths of objects stay as they are: with stars in them, the run could not read its own content.
    private static func masked(_ value: JSONValue, by mask: SecretMask) -> JSONValue {
        switch value {
        case .string(let text) where ObjectPath.isObject(text): return value
        case .array(let items): return .array(items.map { masked($0, by: mask) })
        case .object(let object):
            var result = JSONObject()
            for member in object.members { result.set(member.key, masked(member.value, by: mask)) }
            return .object(result)
        default: return mask.masked(value)
        }
    }

    /// Commits a cursor, unless it is the stored one. Each change is an entry in the cluster's log.
    package func save(cursor: JSONValue) async throws {
        guard cursor != self.cursor else { return }
        try await channel.save(cursor: cursor)
        stored.withLock { $0 = cursor }
    }

    /// Call this after each successful poll of the outside system. It clears the error on the schedule, and is free.
    package func markHealthy() { channel.markHealthy() }

    /// Shows something on the schedule that is no error, until the next call.
    package func show(note: String?) { channel.show(note: note) }

    /// Stores a stream as an object of the schedule's tenant. Storing the same content under the same name again gives
    /// the same version, so an event may be prepared twice.
    ///
    /// - Parameter write: runs on a thread of its own, and may block.
    /// - Returns: a path that steps can read, which names exactly this version, and the size.
    package func store(
        collection: String,
        name: String,
        contentType: String? = nil,
        write: @escaping @Sendable (FileDraft) throws -> Void
    ) async throws -> (path: String, size: Int) {
        try await onOwnThread { [context] in
            let object = ObjectPath(collection: collection, name: name)
            let draft = try context.files.target(object, contentType: contentType)
            try write(draft)
            let (place, size) = try draft.commit(.replace)
            return (place.path, size)
        }
    }
}
