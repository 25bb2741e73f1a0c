import Basics
import Gateway
import HTTPAPI
import JSON
import JobSchema
import Plugins
import StateMachine

/// Runners learn here which plug-ins to run, and report their status.
enum PluginPollRoute {
    private static let patience = Duration.seconds(30)
    private static let tokenBytes = 256

    static let route = Route(
        .POST,
        "/thalweg/v1/plugins/poll",
        "Get the plug-ins to run, and report how they are",
        needs: .oneOf([.work]),
        audit: .job.readOnly,
        takes: PluginPollRequest.shape,
        gives: PluginPollAnswer.shape,
        note: "For runners. A report is replaced only by one with the same `token`. "
            + "`ignored` lists reported packages whose job types the caller may not work on. "
            + "Waits up to 30 s while `after` is the current `revision`",
        handler: poll
    )

    @Sendable
    private static func poll(_ call: Call) async throws -> Response {
        let body = try call.message(PluginPollRequest.self)
        let runner = Problem.shortened(body.runner, to: 256)
        guard body.token.utf8.count <= tokenBytes else {
            throw Problem.invalid("'token' must have at most \(tokenBytes) bytes")
        }
        var ignored: [String] = []
        if let given = body.states {
            let hosted = try await hostedDigests(call)
            let states = given.compactMap { item -> JSONValue? in
                let digest = Problem.shortened(item.digest, to: 64)
                guard hosted?.contains(digest) ?? true else {
                    ignored.append(digest)
                    return nil
                }
                return JSONValue(members: [
                    "digest": .string(digest), "state": .string(item.state), "sandboxed": .bool(item.isSandboxed),
                    "reason": item.reason.map { .string(String($0.unicodeScalars.prefix(800))) } ?? .null,
                ])
            }
            let text = states.isEmpty ? nil : String(decoding: JSONValue.array(states).serialized(), as: UTF8.self)
            _ = try await call.submitFurther(Command(ReportPlugins(runner: runner, token: body.token, states: text)))
        }
        let plugins = try await programs(call, after: body.after)
        call.services[PluginServices.self]?.note(plugins)
        let items = plugins.map { PluginToRun(id: $0.manifest.id, digest: $0.digest) }
        return .message(PluginPollAnswer(items: items, revision: revision(of: plugins), ignored: ignored))
    }

    /// The packages whose work the caller may take, and so may report on; nil for all.
    private static func hostedDigests(_ call: Call) async throws -> Set<String>? {
        guard let granted = call.access?.resources(.work) else { return nil }
        let types = Set(granted.map { String($0.prefix { $0 != "@" }) })
        // Functions have no job type of their own, and a package may have none at all.
        // Any runner of built-in jobs hosts these.
        let runsBuiltInJobs = types.contains { $0.hasPrefix("thalweg:") && !$0.contains(".") }
        let hosted = try await call.pluginRows().filter { row in
            guard let manifest = try? PluginManifest(Array(row.manifest.utf8)) else { return false }
            let needsNoType = manifest.jobTypes.isEmpty || !manifest.functions.isEmpty
            return !types.isDisjoint(with: manifest.jobTypes) || runsBuiltInJobs && needsNoType
        }
        return Set(hosted.map(\.digest))
    }

    /// The enabled plug-ins that have a program, once they differ from a revision or the wait is over.
    private static func programs(_ call: Call, after known: String?) async throws -> [InstalledPlugin] {
        let (changes, deadline) = (call.services[PluginChanges.self], ContinuousClock.now + patience)
        while true {
            let mark = changes?.mark ?? 0
            let plugins = try await call.enabledPlugins().filter { !$0.manifest.command.isEmpty }
            guard let changes, revision(of: plugins) == known,
                try await call.waiting({ await changes.wait(beyond: mark, until: deadline) })
            else { return plugins }
        }
    }

    private static func revision(of plugins: [InstalledPlugin]) -> String {
        String(UInt64(bitPattern: StableHash.of(plugins.flatMap(\.digest.utf8))), radix: 16)
    }
}
