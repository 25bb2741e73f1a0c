import CommandLineClient
import JSON
import JobKit
import JobSchema
import PluginHost
import TimeZones

/// Starts a plug-in, checks that it follows the protocol and its manifest, and runs its test cases.
struct PluginChecks: Sendable {
    struct Outcome {
        let name: String
        var problem: String?
        var log: [String] = []

        var json: JSONValue {
            JSONValue(members: [
                "name": .string(self.name), "problem": self.problem.map { .string($0) } ?? .null,
                "log": .array(self.log.map { .string($0) }),
            ])
        }

        var lines: [String] {
            guard let problem else { return ["ok      \(self.name)"] }
            let details = problem.split(separator: "\n").map(String.init) + self.log
            return ["FAILED  \(self.name)"] + details.map { "        \($0)" }
        }
    }

    private let plugin: PluginPackage
    private let cases: [PluginTestCase]
    private let resources: JobResources
    private let timeout: Duration

    init(_ plugin: PluginPackage, cases: [UInt8]?, allowances: Allowances, timeout: Duration) throws {
        self.plugin = plugin
        self.cases = try (cases ?? plugin.files["tests.json"]).map(PluginTestCase.all) ?? []
        self.resources = JobResources(allowances, zones: SystemTimeZones())
        self.timeout = timeout
    }

    func run() async -> [Outcome] {
        var outcomes = [
            Outcome(name: "plugin.json", problem: self.plugin.manifest.pages.compactMap(Self.problem).first)
        ]
        guard !self.plugin.manifest.command.isEmpty else { return outcomes }
        do {
            outcomes += try await RunningPlugin.with(self.plugin, allowances: self.resources.allowances) { running in
                var results = [Outcome(name: "start")]
                results.append(await self.check("protocol") { try await Self.checkProtocol(of: running, $0) })
                results.append(await self.check("handlers") { try await self.checkHandlers(of: running, $0) })
                for one in self.cases { results.append(await self.check(one.name) { try await one.run(running, $0) }) }
                return results
            }
        } catch {
            outcomes.append(Outcome(name: "start", problem: "\(error)"))
        }
        await self.resources.shutDown()
        return outcomes
    }

    /// What would keep a page from opening, or from getting its token.
    private static func problem(of page: PluginManifest.Part) -> String? {
        let start = "The page '\(page.name)'"
        if let key = page.json.keys.first(where: { !["title", "description", "path", "operations"].contains($0) }) {
            return "\(start) has the unknown member '\(key)'. Use title, description, path and operations"
        }
        guard page.json["path"]?.stringValue != nil else { return "\(start) needs the 'path' of its HTML file" }
        guard let operations = (page.json["operations"] ?? .array([])).arrayValue, operations.count <= 32,
            operations.allSatisfy({ $0.stringValue?.wholeMatch(of: /(GET|POST|PUT|PATCH|DELETE) \/[!-~]*/) != nil })
        else { return "\(start) must list at most 32 'operations', each like \"GET /v2/topology\"" }
        return nil
    }

    private func check(_ name: String, _ body: @escaping @Sendable (JobContext) async throws -> Void) async -> Outcome {
        let attempt = Attempt(jobKey: "0", number: 1, idempotencyKey: "0/0", leaseEnd: .max)
        let (context, timeout) = (JobContext(attempt, self.resources, cluster: nil), self.timeout)
        var outcome = Outcome(name: name)
        do {
            try await race {
                try await body(context)
            } against: {
                try await Task.sleep(for: timeout)
                attempt.stop()
                throw CheckFailure("There was no result within \(timeout). Raise --timeout if it needs longer")
            }
        } catch {
            outcome.problem = attempt.secrets.masked("\(error)")
        }
        while case let entries = attempt.unsentLog(isLast: true), !entries.isEmpty {
            outcome.log += entries.flatMap { $0.text.split(separator: "\n").map(String.init) }
            attempt.forget(entries)
        }
        return outcome
    }

    /// Later runners may send methods that the plug-in does not know, and it must survive them.
    private static func checkProtocol(of running: RunningPlugin, _ context: JobContext) async throws {
        guard (try? await running.call("noSuchMethod", JSONObject(), context)) == nil else {
            throw CheckFailure("An unknown method returned a result. Respond with the error -32601")
        }
        _ = try await running.call("ping", JSONObject(), context)
    }

    /// Compares the manifest with the plug-in's handlers, if it implements the optional method that lists them.
    private func checkHandlers(of running: RunningPlugin, _ context: JobContext) async throws {
        guard let described = try? await running.call("describe", JSONObject(), context) else { return }
        let handlers = described.member("handlers")?.arrayValue?.compactMap(\.stringValue) ?? []
        let manifest = self.plugin.manifest
        let parts = [
            ("job", manifest.jobs), ("trigger", manifest.triggers), ("function", manifest.functions),
            ("broker", manifest.brokers),
        ]
        let required = parts.flatMap { method, list in list.map { "\(method) \($0.name)" } }
        let declared = required + manifest.connectionTypes.map { "testConnection \($0.name)" }
        let missing = required.filter { !handlers.contains($0) }.map { "The \($0) of plugin.json has no handler" }
        let surplus = handlers.filter { !declared.contains($0) }.map { "The \($0) is not declared in plugin.json" }
        guard missing.isEmpty, surplus.isEmpty else { throw CheckFailure((missing + surplus).joined(separator: "\n")) }
    }
}

struct CheckFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
