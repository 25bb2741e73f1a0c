import BuiltInJobs
import CommandLineClient
import JSON
import JobKit
import JobSchema
import PluginHost
import ProcessKit
import Rows
import Synchronization
import System

/// Keeps the enabled plug-ins running on this runner, and reports their status to the cluster.
final class PluginSupervisor: Sendable {
    /// Works on the jobs of a type until it is interrupted, and returns why it may not.
    typealias Worker =
        @Sendable (_ type: String, LeasedWork.Work, AsyncStream<Int32>) async -> ClientFailure?

    /// A report that has not changed is repeated after so many milliseconds, to show that the runner is there.
    private static let reportInterval: Int64 = 15_000
    /// For a server that refuses the poll: each refusal is an entry in the audit log.
    private static let refusedInterval = Duration.seconds(300)

    let settings: RunnerSettings
    let connection: ServerConnection
    let jobs: BuiltInJobs
    private let name: String
    private let token = Heartbeat.newToken()
    /// Includes older versions that are finishing their jobs. Nil until the cluster has responded.
    private let plugins = Mutex<[SupervisedPlugin]?>(nil)

    init(_ settings: RunnerSettings, connection: ServerConnection, name: String, jobs: BuiltInJobs) {
        (self.settings, self.connection, self.name, self.jobs) = (settings, connection, name, jobs)
        jobs.functions.use { try self.functions(of: $0, for: $1) }
    }

    private var all: [SupervisedPlugin] { self.plugins.withLock { $0 } ?? [] }

    private func enabled(_ id: String) -> SupervisedPlugin? { self.all.first { $0.id == id && !$0.isRetired } }

    /// Returns after the first interrupt, when the running jobs have ended.
    func run(_ worker: @escaping Worker, interrupts: AsyncStream<Int32>) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.keepPolling(worker) }
            group.addTask { await self.keepReporting() }
            for await _ in interrupts { break }
            group.cancelAll()
        }
        let all = self.all
        for plugin in all { plugin.retire() }
        for plugin in all { await plugin.waitForEnd() }
        if !all.isEmpty { _ = await Task { await self.poll(reporting: [], timeout: .seconds(2)) }.value }
    }

    /// The server holds each poll until the plug-ins change, or for half a minute.
    private func keepPolling(_ worker: @escaping Worker) async {
        var (revision, pause) = (String?.none, Duration.zero)
        await every(pause) {
            let response = await self.poll(after: revision, timeout: .seconds(revision == nil ? 10 : 40))
            let isRefused = [401, 403, 404, 405].contains(response?.status ?? 0)
            if isRefused { self.plugins.withLock { $0 = $0 ?? [] } }
            pause = isRefused ? Self.refusedInterval : .seconds(1)
            guard response?.status == 200, let answer = try? response?.document(),
                let items = answer.member("items")?.arrayValue
            else { return }
            (revision, pause) = (answer.text("revision"), .milliseconds(250))
            self.adopt(items, worker)
        }
    }

    /// Sends nothing while there are no plug-ins.
    private func keepReporting() async {
        var (reported, reportedAt, pause) = ([JSONValue](), Attempt.now, Duration.zero)
        await every(pause) {
            self.plugins.withLock { $0?.removeAll(where: \.hasEnded) }
            let (states, now) = (self.all.map(\.report), Attempt.now)
            pause = .milliseconds(250)
            guard states != reported || !states.isEmpty && now - reportedAt >= Self.reportInterval else { return }
            // Not cancelled with this task: it could arrive after the last report, and list the runner again.
            switch await Task(operation: { await self.poll(reporting: states, timeout: .seconds(5))?.status }).value {
            case 200: (reported, reportedAt) = (states, now)
            case 401, 403: pause = Self.refusedInterval
            default: pause = .seconds(1)
            }
        }
    }

    private func poll(after revision: String? = nil, reporting states: [JSONValue]? = nil, timeout: Duration) async
        -> ServerResponse?
    {
        var body = JSONFields(texts: ["runner": self.name, "token": self.token, "after": revision])
        body["states"] = states.map { .array($0) }
        var request = APIRequest(.post, "plugins", "poll", root: APIRequest.ownRoot, body: body, about: "the plug-ins")
        (request.timeout, request.isForAllTenants) = (timeout, true)
        return try? await self.connection.exchange(request)
    }

    private func adopt(_ items: [JSONValue], _ worker: @escaping Worker) {
        let digests = items.map { $0.text("digest") }
        for plugin in self.all where !digests.contains(plugin.digest) { plugin.retire() }
        let added = items.filter { self.enabled($0.text("id")) == nil }.map { SupervisedPlugin($0) }
        self.plugins.withLock { $0 = ($0 ?? []) + added }
        for plugin in added { plugin.start(self, worker) }
    }

    // MARK: Connections, functions and triggers

    /// Has its plug-in test the connection of the context's attempt.
    func testConnection(_ context: JobContext) async throws -> (works: Bool, detail: String) {
        let type = context.attempt.connection?.type ?? ""
        guard let id = PluginManifest.id(in: type) else {
            throw JobFailure.notAllowedHere("This runner does not know the type \(quoted(type)). Upgrade it")
        }
        let kept = self.enabled(id)
        if let loan = kept?.borrow() {
            defer { withExtendedLifetime(loan) {} }
            return try await loan.plugin.testConnection(context)
        }
        guard let reason = kept?.report.member("reason")?.stringValue else {
            throw JobPostponed(by: .milliseconds(250), reason: "the plug-in '\(id)' has not started on this runner")
        }
        throw JobFailure.notAllowedHere("The plug-in '\(id)' is not running: \(reason)")
    }

    private func functions(of id: String, for context: JobContext) throws -> [FunctionLibrary.Function] {
        let waiting = JobPostponed(by: .seconds(1), reason: "the plug-in '\(id)' is not running on this runner")
        guard self.plugins.withLock({ $0 != nil }) else { throw waiting }
        guard let kept = self.enabled(id) else { return [] }
        guard let loan = kept.borrow() else { throw waiting }
        return loan.plugin.manifest.functions.map { part in
            FunctionLibrary.Function(part.name, parameters: part.parameters) {
                try await loan.plugin.runFunction(part.name, $0, context)
            }
        }
    }

    /// Those of the plug-ins that are running.
    var watchTypes: [String] {
        self.all.compactMap { $0.borrow() }.flatMap(\.plugin.manifest.triggers).flatMap {
            self.settings.jobTypes(of: "watch-\($0.fullName)")
        }
    }

    /// Runs a trigger like `acme.orders` until it is cancelled, or its version is replaced.
    func run(trigger fullName: String, _ watch: Watch) async throws {
        guard let id = PluginManifest.id(in: fullName), let kept = self.enabled(id), let loan = kept.borrow() else {
            throw JobFailure("PLUGIN_FAILED", "the plug-in of \(quoted(fullName)) is not running")
        }
        try await race {
            try await loan.plugin.runTrigger(String(fullName.dropFirst(id.count + 1)), watch)
        } against: {
            while !kept.isRetired { try await Task.sleep(for: .milliseconds(250)) }
            // So it counts as stopped, not as failed, and is taken again at once.
            watch.context.attempt.stop()
            throw JobFailure.stopped
        }
    }
}
