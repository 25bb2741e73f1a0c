import CommandLineClient
import JSON
import ProcessKit
import Synchronization
import System

/// Sends this runner's heartbeats to the cluster, and learns whether an operator has paused it or restarts it.
final class Heartbeat: Sendable {
    /// For a server that refuses it: each refusal is an entry in the audit log.
    private static let refusedInterval = Duration.seconds(300)
    /// Of each list in the settings, so that a long one does not keep the runner from being listed.
    private static let listBytes = 2_500

    private let settings: RunnerSettings
    private let connection: ServerConnection
    private let name: String
    private let profile: ProfileReporter
    /// Nil for a node's own runner, which restarts with its node.
    private let restart: RunnerRestart?
    private let stop: RunnerStop
    private let token: String
    private let pause = Atomic(false)

    init(
        _ settings: RunnerSettings,
        _ profile: ProfileReporter,
        connection: ServerConnection,
        name: String,
        stop: RunnerStop,
        restart: RunnerRestart?
    ) {
        self.stop = stop
        self.profile = profile
        self.restart = restart
        self.token = restart?.token ?? Self.newToken()
        (self.settings, self.connection, self.name) = (settings, connection, name)
    }

    /// Identifies this process to the cluster. No other worker can guess it.
    static func newToken() -> String {
        (0..<2).map { _ in String(UInt64.random(in: 0...UInt64.max), radix: 36) }.joined()
    }

    var isPaused: Bool { self.pause.load(ordering: .relaxed) }

    /// After a restart, learns whether the runner was paused, before it takes a job.
    func resume() async {
        if OwnProgram.current.runnerToken != nil { _ = await self.send(isEnding: false) }
    }

    /// Until its task is cancelled.
    func run() async {
        let interval = max(.seconds(1), min(.seconds(5), self.settings.leaseDuration / 6))
        var status = 0
        var next = ContinuousClock.now
        await every(interval) {
            if .now >= next {
                // Not cancelled with this task: it could arrive after the final report, and list the runner again.
                status = await Task { await self.send(isEnding: false) }.value
                if [401, 403].contains(status) { next = .now + Self.refusedInterval }
            }
            self.profile.setPaused(self.isPaused || self.stop.isStopping)
            // A runner that may not be listed may still have jobs.
            if .now >= next || self.profile.reportedAddress != nil { try? await self.profile.report() }
        }
        // One that restarts stays listed, so that it is missed if it does not return.
        guard status == 200, self.restart?.key == nil else { return }
        await Task {
            if await self.send(isEnding: true) == 200 { try? await self.profile.report(isEnding: true) }
        }.value
    }

    /// - Returns: the status of the response; 0 if there was none.
    private func send(isEnding: Bool) async -> Int {
        var process = JSONValue.null
        if let restart {
            let awaited = self.stop.awaited
            process = (try? await onOwnThread { Self.process(isRestarting: restart.key != nil, awaited) }) ?? .null
        }
        let body = JSONValue(members: [
            "token": .string(self.token), "name": .string(self.name), "settings": self.description(process: process),
            "isEnding": .bool(isEnding),
        ])
        let request = APIRequest(
            method: .post,
            root: APIRequest.ownRoot,
            path: "/runners/heartbeat",
            body: .json(body),
            timeout: .seconds(5),
            isForAllTenants: true,
            subject: "the list of runners"
        )
        guard let response = try? await self.connection.exchange(request) else { return 0 }
        guard !isEnding, response.status == 200, let answer = try? response.document() else { return response.status }
        if let isPaused = answer.member("isPaused")?.boolValue,
            self.pause.exchange(isPaused, ordering: .relaxed) != isPaused
        {
            Console.note(isPaused ? "paused by an operator: takes no further jobs" : "resumed by an operator")
        }
        // The cluster learns at once that this runner is alive and will be away.
        if self.restart?.order(answer.text("restartKey")) == true {
            return await self.send(isEnding: false)
        }
        return response.status
    }

    /// What a restart of the cluster needs to know of this process. Blocks.
    private static func process(isRestarting: Bool, _ awaitedJobs: String?) -> JSONValue {
        let program = OwnProgram.current
        var fields = JSONFields(texts: [
            "host": SystemInfo.hostName(), "restartKey": program.restartKey, "changedUnit": program.changedUnit,
            "awaitedJobs": awaitedJobs,
        ])
        fields["launchedAt"] = .int(program.launchedAt)
        fields["installedRelease"] = program.installedVersion.map { .string($0) }
        fields["isRestarting"] = .bool(isRestarting)
        return fields.value
    }

    private func description(process: JSONValue) -> JSONValue {
        func list(_ texts: [String]) -> JSONValue {
            var room = Self.listBytes
            let kept = texts.prefix {
                room -= $0.utf8.count + 3
                return room >= 0
            }
            return .array((kept + (kept.count < texts.count ? ["…"] : [])).map { .string($0) })
        }
        let own = self.settings
        return JSONValue(members: [
            "labels": list(own.labels), "kinds": list(own.kinds), "commands": list(own.commands),
            "hosts": list(own.hosts), "folders": list(own.folders), "parallel": .int(Int64(own.parallel)),
            "lease": .string(own.lease), "address": .string(self.profile.address),
            "release": .string(OwnProgram.current.version), "process": process,
        ])
    }
}
