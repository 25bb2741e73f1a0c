import Basics
import CommandLineClient
import JSON
import JobKit
import System

/// Polls the cluster for the watches of triggers, and runs a watcher for each that it is given.
struct WatchSupervisor {
    /// A watch that has failed here, and is left to other runners for a while.
    private struct Backoff {
        var failures = 0
        var until: Int64 = 0
    }

    /// In milliseconds.
    private static let delays: (longest: Int64, notAllowed: Int64) = (60_000, 600_000)
    /// For a server that refuses the poll: it may be upgraded, or the runner be given permission.
    private static let refusedInterval = Duration.seconds(15)

    private let settings: RunnerSettings
    private let connection: ServerConnection
    private let name: String
    private let plugins: PluginSupervisor
    /// By token.
    private var watches: [String: HeldWatch] = [:]
    /// By token, until the cluster has them.
    private var errors: [String: String] = [:]
    /// By revision.
    private var backoffs: [String: Backoff] = [:]

    /// Until its task is cancelled.
    static func run(_ settings: RunnerSettings, connection: ServerConnection, name: String, plugins: PluginSupervisor)
        async
    {
        // Containers may have the same host name and process id.
        let name = "\(name)-\(String(UInt32.random(in: 0...UInt32.max), radix: 36))"
        var keeper = WatchSupervisor(settings: settings, connection: connection, name: name, plugins: plugins)
        let interval = min(.seconds(1), settings.leaseDuration / 6)
        var isRefused = false
        await every(isRefused ? Self.refusedInterval : interval) {
            let types = settings.watchTypes + plugins.watchTypes
            guard !types.isEmpty || !keeper.watches.isEmpty else { return }
            // Not cancelled with this task: it could arrive after the release, and take a watch again.
            let polling = Task { [keeper] in
                var next = keeper
                let status = await next.poll(types: types)
                return (next, status)
            }
            let (next, status) = await polling.value
            keeper = next
            isRefused = keeper.watches.isEmpty && [401, 403, 404, 405].contains(status)
        }
        await Task { [keeper] in await keeper.releaseAll() }.value
    }

    /// Lets other runners take over at once, instead of when the leases end.
    private func releaseAll() async {
        guard !self.watches.isEmpty else { return }
        for watch in self.watches.values { watch.stop() }
        let end = Attempt.now + 2_000
        await waitUntil(pause: .milliseconds(20)) { Attempt.now >= end || self.watches.values.allSatisfy(\.hasEnded) }
        var last = self
        last.collectEnded()
        // A watcher that is slow to end loses its watch too, and with it the right to deliver.
        last.watches = [:]
        _ = await last.poll(types: [])
    }

    /// - Returns: the status of the response; 0 if there was none.
    private mutating func poll(types: [String]) async -> Int {
        self.collectEnded()
        let (request, askedAt) = (self.request(types: types), Attempt.now)
        guard let response = try? await self.connection.exchange(request) else { return 0 }
        guard response.status == 200, let items = (try? response.document())?.member("watches")?.arrayValue else {
            return response.status
        }
        self.errors = [:]
        let kept = Set(items.map { $0.text("watchToken") })
        for (token, watch) in self.watches where !kept.contains(token) { watch.stop() }
        for item in items {
            // The last tenth is left for clocks that run at different speeds.
            let leaseEnd = askedAt + (item.member("remaining")?.int64Value ?? 0) * 9 / 10
            if let watch = self.watches[item.text("watchToken")] {
                watch.attempt.extendLease(to: leaseEnd)
            } else {
                let watch = HeldWatch(item, leaseEnd: leaseEnd, connection: self.connection)
                self.watches[watch.token] = watch
                watch.start(self.plugins)
            }
        }
        return response.status
    }

    private func request(types: [String]) -> APIRequest {
        func list(_ texts: some Sequence<String>) -> JSONValue { .array(texts.map { .string($0) }) }
        let (lease, now) = (self.settings.leaseDuration, Attempt.now)
        // For a watch that is running, the text is only a note. Releases up to 0.3.0 ignore it.
        let texts = self.errors.merging(self.watches.compactMapValues(\.note)) { error, _ in error }
        let failures = texts.map { JSONValue(members: ["watchToken": .string($0), "error": .string($1)]) }
        let body = JSONValue(members: [
            "runner": .string(self.name), "lease": .int(Int64(lease.wholeMilliseconds)), "types": list(types),
            "running": list(self.watches.keys), "healthy": list(self.watches.filter { $1.isHealthy }.keys),
            "failures": .array(failures), "declined": list(self.backoffs.filter { $1.until > now }.keys),
        ])
        return APIRequest(
            method: .post,
            root: APIRequest.ownRoot,
            path: "/watches/poll" + (self.connection.tenant.map { "?tenantId=\($0.percentEncoded)" } ?? ""),
            body: .json(body),
            timeout: types.isEmpty ? .seconds(5) : min(.seconds(10), max(.seconds(1), lease / 4)),
            isForAllTenants: true,
            subject: "the watches of triggers"
        )
    }

    /// A watcher that hangs is given up with its lease. It can deliver nothing more.
    private mutating func collectEnded() {
        let now = Attempt.now
        self.backoffs = self.backoffs.filter { $1.until + Self.delays.notAllowed > now }
        for (token, watch) in self.watches {
            watch.printNotes()
            guard watch.hasEnded || now >= watch.attempt.leaseEnd else { continue }
            watch.stop()
            self.watches[token] = nil
            guard let failure = watch.failure else { continue }
            let text = TerminalText.sanitized(watch.attempt.secrets.masked(failure.description))
            self.errors[token] = String(text.prefix(1_000))
            Console.note("the watch of the schedule \(watch.name) has failed: \(text)")
            var backoff = self.backoffs[watch.revision] ?? Backoff()
            backoff.failures = now - watch.startedAt > Self.delays.longest ? 0 : min(backoff.failures + 1, 10)
            let asked = Int64(failure.backoff.wholeMilliseconds)
            let delay = max(asked, min(Self.delays.longest, 500 << Int64(backoff.failures)))
            backoff.until = now + (failure.code == "NOT_ALLOWED" ? Self.delays.notAllowed : delay)
            self.backoffs[watch.revision] = backoff
        }
    }
}
