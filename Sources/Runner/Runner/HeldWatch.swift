import Basics
import BuiltInJobs
import CommandLineClient
import JSON
import JobKit
import Synchronization

/// One run of a watcher, from taking its watch until it fails, is stopped or loses its lease.
final class HeldWatch: WatchChannel {
    private struct State {
        var task: Task<Void, Never>?
        var hasEnded = false
        var failure: JobFailure?
        var healthySince: Int64?
        var sequence = 0
        var note: String?
        var warning: String?
        var filtered: Int64 = 0
    }

    /// A watcher that connects and then fails on the same event each time must not look as if it had recovered.
    private static let provingMilliseconds: Int64 = 3_000
    /// For how long a request is repeated before its error is shown on the schedule.
    private static let patienceMilliseconds: Int64 = 30_000
    private static let batchLimit = (count: 100, bytes: 512 << 10)

    let name: String
    let token: String
    let revision: String
    let attempt: Attempt
    let startedAt = Attempt.now
    private let tenantID: String
    private let workType: String
    private let connection: ServerConnection
    private let state = Mutex(State())

    /// - Parameter item: from the response to a poll.
    init(_ item: JSONValue, leaseEnd: Int64, connection: ServerConnection) {
        (self.name, self.token, self.revision) = (item.text("name"), item.text("watchToken"), item.text("revision"))
        (self.tenantID, self.workType, self.connection) = (item.text("tenantId"), item.text("type"), connection)
        let parts = item.text("watchToken").split(separator: "-")
        let (key, epoch) = (String(parts.first ?? ""), parts.last.flatMap { Int($0) } ?? 1)
        self.attempt = Attempt(jobKey: key, number: epoch, idempotencyKey: "watch/\(key)", leaseEnd: leaseEnd)
    }

    var hasEnded: Bool { self.state.withLock { $0.hasEnded } }
    /// Nil if it was stopped, or has lost its lease.
    var failure: JobFailure? { self.state.withLock { $0.failure } }

    var note: String? {
        let texts = self.state.withLock {
            [$0.note, $0.filtered > 0 ? "filtered out: \($0.filtered)" : nil, $0.warning]
        }
        .compactMap { $0 }
        return texts.isEmpty ? nil : texts.joined(separator: "; ")
    }

    var isHealthy: Bool {
        self.state.withLock { $0.healthySince }.map { Attempt.now - $0 >= Self.provingMilliseconds } ?? false
    }

    func start(_ plugins: PluginSupervisor) {
        let task = Task {
            async let _: Void = self.stopWhenLeaseEnds()
            var failure = JobFailure("FAILED", "the watcher has ended by itself")
            do { try await self.watch(plugins) } catch {
                failure = error as? JobFailure ?? JobFailure("FAILED", "\(error)")
            }
            let wasStopped = (try? self.attempt.check()) == nil
            self.attempt.stop()
            self.state.withLock { ($0.hasEnded, $0.failure) = (true, wasStopped ? nil : failure) }
        }
        self.state.withLock { $0.task = task }
    }

    func stop() {
        self.attempt.stop()
        self.state.withLock { exchange(&$0.task, with: nil) }?.cancel()
    }

    /// A watch has no job log, so what its watcher notes goes to the runner's output.
    func printNotes() {
        let entries = self.attempt.unsentLog(isLast: false)
        for line in entries.flatMap({ $0.text.split(separator: "\n") }) {
            Console.note("schedule \(self.name): \(TerminalText.sanitized(String(line)))")
        }
        self.attempt.forget(entries)
        if self.attempt.hasPieces { self.attempt.forgetPiece() }
    }

    /// Needs no response from anybody, so it is in time when the cluster is silent.
    private func stopWhenLeaseEnds() async {
        while case let left = self.attempt.leaseEnd - Attempt.now, left > 0 {
            guard (try? await Task.sleep(for: .milliseconds(min(left, 1_000)))) != nil else { return }
        }
        self.stop()
    }

    private func watch(_ plugins: PluginSupervisor) async throws {
        let type = self.workType.prefix { $0 != "@" }
        let kind = String(type.dropFirst(RunnerSettings.watchType(of: "").count))
        let grant = try await self.send("watch", JSONFields())
        self.attempt.use(Connection(grant.member("connection") ?? .null))
        let context = plugins.jobs.context(
            for: self.attempt,
            objects: ObjectAccess(self.connection, tenantID: self.tenantID)
        )
        let watch = Watch(grant.objectValue ?? JSONObject(), context: context, channel: self)
        guard let watcher = BuiltInJobs.watchers.first(where: { $0.kind == kind }) else {
            return try await plugins.run(trigger: kind, watch)
        }
        try await watcher.watch(watch)
    }

    // MARK: WatchChannel

    func deliver(id: String, trigger: JSONValue, cursor: JSONValue?) async throws -> Bool {
        var body = self.numbered(cursor)
        (body["id"], body["trigger"]) = (.string(id), trigger)
        var wait = Duration.milliseconds(50)
        while true {
            let result = try await self.send("events", body).text("result")
            self.markHealthy()
            guard result == "QUEUE_FULL" else { return result == "CREATED" }
            try await Task.sleep(for: wait)
            wait = min(wait * 2, .seconds(1))
        }
    }

    func deliver(_ events: [WatchedEvent]) async throws -> Int {
        var rest = events[...]
        var created = 0
        var wait = Duration.milliseconds(50)
        let first = self.takeNumbers(events.count)
        let isPlain = events.allSatisfy { $0.position == nil && $0.failure == nil }
        while !rest.isEmpty {
            var body = JSONFields()
            body["sequence"] = .integer(first + rest.startIndex)
            body["events"] = .array(Self.batch(of: rest))
            let answer: JSONValue
            do {
                answer = try await self.send("events", body)
            } catch let failure as JobFailure where failure.code == "REFUSED" && isPlain {
                // The cluster is not upgraded yet. Any other refusal comes again.
                for event in rest where try await self.deliver(id: event.id, trigger: event.trigger, cursor: nil) {
                    created += 1
                }
                break
            }
            self.markHealthy()
            let taken = Int(answer.member("taken")?.int64Value ?? 0)
            created += Int(answer.member("created")?.int64Value ?? 0)
            self.state.withLock { $0.filtered += answer.member("filtered")?.int64Value ?? 0 }
            rest = rest.dropFirst(taken)
            guard answer.text("result") == "QUEUE_FULL" else { continue }
            wait = taken > 0 ? .milliseconds(50) : min(wait * 2, .seconds(1))
            try await Task.sleep(for: wait)
        }
        return created
    }

    /// The first events that fit into one request.
    private static func batch(of events: ArraySlice<WatchedEvent>) -> [JSONValue] {
        var items: [JSONValue] = []
        var bytes = 0
        for event in events.prefix(Self.batchLimit.count) where bytes < Self.batchLimit.bytes {
            var item = JSONFields(texts: ["id": event.id, "failure": event.failure])
            item["trigger"] = event.trigger
            item["position"] = event.position.map { JSONValue.object($0) }
            items.append(item.value)
            bytes += Watch.size(of: item.value.serialized())
        }
        return items
    }

    func room() async throws -> Int {
        var body = self.numbered(nil)
        body["events"] = .array([])
        return Int(try await self.send("events", body).member("room")?.int64Value ?? 0)
    }

    func save(cursor: JSONValue) async throws { _ = try await self.send("events", self.numbered(cursor)) }

    func markHealthy() { self.state.withLock { $0.healthySince = $0.healthySince ?? Attempt.now } }

    func show(note: String?) { self.state.withLock { $0.note = note.map(TerminalText.sanitized) } }

    func warn(_ warning: String) {
        self.attempt.note(warning)
        self.state.withLock { $0.warning = TerminalText.sanitized(warning) }
    }

    private func numbered(_ cursor: JSONValue?) -> JSONFields {
        var body = JSONFields()
        if cursor?.isNull == true { body["clearCursor"] = .bool(true) } else { body["cursor"] = cursor }
        body["sequence"] = .integer(self.takeNumbers(1))
        return body
    }

    /// - Returns: the first of so many numbers of the sequence.
    private func takeNumbers(_ count: Int) -> Int {
        self.state.withLock { state in
            state.sequence += count
            return state.sequence - count + 1
        }
    }

    /// Repeats a request whose outcome is unknown: all of them are idempotent.
    private func send(_ action: String, _ fields: JSONFields) async throws -> JSONValue {
        var body = fields
        body["watchToken"] = .string(self.token)
        let request = APIRequest(
            method: .post,
            root: APIRequest.ownRoot,
            path: "/schedules/\(self.name.percentEncoded)/\(action)?tenantId=\(self.tenantID.percentEncoded)",
            body: .json(body.value),
            timeout: .seconds(15),
            isForAllTenants: true,
            subject: "the watch"
        )
        let end = Attempt.now + Self.patienceMilliseconds
        while true {
            try self.attempt.check()
            do {
                return try await self.connection.send(request)
            } catch let failure as ClientFailure {
                if failure.status == 409 { self.attempt.stop() }
                guard ReportPolicy.isPassing(failure) else { throw JobFailure("REFUSED", failure.message) }
                // At a quota, giving up would return the events to their broker, which counts that as an attempt.
                let waitsForQuota = failure.status == 429 && fields["events"]?.arrayValue?.isEmpty == false
                if Attempt.now >= end {
                    guard waitsForQuota else { throw JobFailure("UNAVAILABLE", failure.message) }
                    self.show(note: "its events wait: \(failure.message)")
                }
                try await Task.sleep(for: .milliseconds(250))
            }
        }
    }
}
