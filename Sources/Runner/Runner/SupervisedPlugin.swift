import Basics
import BuiltInJobs
import CommandLineClient
import Glibc
import JSON
import JobKit
import JobSchema
import PluginHost
import ProcessKit
import Synchronization
import System

/// One version of a plug-in on this runner. It is started again whenever it fails. Once it is retired it takes no more
/// work, and ends when the work that it has is done.
final class SupervisedPlugin: Sendable {
    /// Keeps the process from being stopped for as long as it lives.
    final class Loan: Sendable {
        let plugin: RunningPlugin
        private let owner: SupervisedPlugin

        fileprivate init(_ plugin: RunningPlugin, of owner: SupervisedPlugin) {
            (self.plugin, self.owner) = (plugin, owner)
        }

        deinit { self.owner.state.withLock { $0.loans -= 1 } }
    }

    fileprivate struct State {
        var word = "starting"
        var reason: String?
        var running: RunningPlugin?
        var isSandboxed = false
        var loans = 0
        var isRetired = false
        var hasEnded = false
        var task: Task<Void, Never>?
    }

    /// In milliseconds. A process that lived for as long was not failing at its start.
    private static let longestDelay: Int64 = 30_000
    private static let pause = Duration.milliseconds(100)

    let id: String
    let digest: String
    fileprivate let state = Mutex(State())

    /// - Parameter item: from the response to a poll.
    init(_ item: JSONValue) { (self.id, self.digest) = (item.text("id"), item.text("digest")) }

    var isRetired: Bool { self.state.withLock { $0.isRetired } }
    var hasEnded: Bool { self.state.withLock { $0.hasEnded } }

    var report: JSONValue {
        let state = self.state.withLock { $0 }
        let word = state.isRetired && state.word == "running" ? "draining" : state.word
        var fields = JSONFields(texts: ["digest": self.digest, "state": word, "reason": state.reason])
        fields["sandboxed"] = .bool(state.isSandboxed)
        return fields.value
    }

    func retire() { self.state.withLock { $0.isRetired = true } }

    /// Nil unless it is running and takes work.
    func borrow() -> Loan? {
        let plugin = self.state.withLock { state -> RunningPlugin? in
            guard let plugin = state.running, !state.isRetired else { return nil }
            state.loans += 1
            return plugin
        }
        return plugin.map { Loan($0, of: self) }
    }

    func start(_ keeper: PluginSupervisor, _ worker: @escaping PluginSupervisor.Worker) {
        let task = Task {
            await self.keep(keeper, worker)
            self.state.withLock { $0.hasEnded = true }
        }
        self.state.withLock { $0.task = task }
    }

    func waitForEnd() async {
        guard let task = self.state.withLock({ $0.task }) else { return }
        await withTaskCancellationHandler(operation: { await task.value }, onCancel: { task.cancel() })
    }

    private func keep(_ keeper: PluginSupervisor, _ worker: @escaping PluginSupervisor.Worker) async {
        var failures: Int64 = 0
        while !self.isRetired, !Task.isCancelled {
            let start = Attempt.now
            do {
                try await self.runOnce(keeper, worker)
            } catch let failure as JobFailure where failure.code == "NOT_ALLOWED" {
                self.show("declined", failure.text)
                await waitUntil(pause: Self.pause) { self.isRetired }
            } catch {
                self.show("failed", (error as? ClientFailure)?.message ?? "\(error)")
            }
            failures = Attempt.now - start > Self.longestDelay ? 0 : min(failures + 1, 10)
            let end = Attempt.now + min(Self.longestDelay, 500 << failures)
            await waitUntil(pause: Self.pause) { Attempt.now >= end || self.isRetired }
        }
    }

    private func show(_ word: String, _ text: String) {
        let reason = String(TerminalText.sanitized(text).unicodeScalars.prefix(800))
        Console.note("plug-in \(self.id) \(word): \(reason)")
        self.state.withLock { ($0.word, $0.reason) = (word, reason) }
    }

    private func runOnce(_ keeper: PluginSupervisor, _ worker: @escaping PluginSupervisor.Worker) async throws {
        guard keeper.settings.runsPlugins else { throw JobFailure.notAllowed("This runner runs no plug-ins") }
        let isSandboxed = try await onOwnThread { Sandbox.isAvailable }
        self.state.withLock { $0.isSandboxed = isSandboxed }
        try await RunningPlugin.with(self.download(keeper.connection), allowances: keeper.settings.allowances) {
            plugin in
            self.state.withLock { state in
                state.reason = state.reason.map { "Restarted. \($0)" }
                (state.word, state.running) = ("running", plugin)
            }
            await self.serve(plugin, keeper, worker)
            await waitUntil(pause: Self.pause) { plugin.failure != nil || self.state.withLock { $0.loans <= 0 } }
            if let failure = plugin.failure { throw PluginError(failure) }
        }
    }

    /// Anew for each start, so that what runs is always what was approved.
    private func download(_ connection: ServerConnection) async throws -> PluginPackage {
        let request = APIRequest(
            method: .get,
            root: APIRequest.ownRoot,
            path: "/plugins/\(self.id.percentEncoded)/package?digest=\(self.digest.percentEncoded)",
            isForAllTenants: true,
            subject: "the package of the plug-in"
        )
        let file = try ScratchFile()
        let descriptor = file.file
        try await ObjectTransfer(connection).get(request) { try descriptor.write($0, path: "a temporary file") }
        let source = try file.source()
        return try await onOwnThread { [digest] in
            let attempt = Attempt(jobKey: "0", number: 1, idempotencyKey: "", leaseEnd: .max)
            return try PluginPackage(zip: source.piece(at: 0, limit: PluginPackage.byteLimit, attempt), digest: digest)
        }
    }

    /// Takes jobs until the process fails or is retired, and returns when they have ended.
    private func serve(_ plugin: RunningPlugin, _ keeper: PluginSupervisor, _ worker: @escaping PluginSupervisor.Worker)
        async
    {
        await withDiscardingTaskGroup { group in
            var stops: [AsyncStream<Int32>.Continuation] = []
            for (type, work) in Self.works(of: plugin, keeper) {
                let (interrupts, stop) = AsyncStream.makeStream(of: Int32.self)
                stops.append(stop)
                group.addTask {
                    guard let refusal = await worker(type, work, interrupts) else { return }
                    self.show("declined", "This runner takes no jobs of type \(type): \(refusal.message)")
                }
            }
            await waitUntil(pause: Self.pause) { self.isRetired || plugin.failure != nil }
            self.state.withLock { $0.running = nil }
            for stop in stops { stop.yield(SIGTERM) }
        }
    }

    private static func works(of plugin: RunningPlugin, _ keeper: PluginSupervisor) -> [(String, LeasedWork.Work)] {
        let jobs = keeper.jobs
        var works: [(String, LeasedWork.Work)] = []
        for part in plugin.manifest.jobs {
            let work = LeasedWork.Work.step(part.fullName, isHarmless: part.isHarmlessToRepeat) {
                try await plugin.runJob(part.name, with: $0, jobs.context(for: $1))
            }
            works += keeper.settings.jobTypes(of: part.fullName).map { ($0, work) }
        }
        for part in plugin.manifest.brokers {
            let variables = ["service", "language", "rule", "parameters"]
            let work = LeasedWork.Work(kind: "broker:\(part.fullName)", variables: variables, isHarmless: { _ in true })
            {
                .completed(
                    variables: try await plugin.runBroker(part.name, request: $0.job.variables, jobs.context(for: $0))
                )
            }
            works.append((PluginManifest.jobType(ofBroker: part), work))
        }
        return works
    }
}
