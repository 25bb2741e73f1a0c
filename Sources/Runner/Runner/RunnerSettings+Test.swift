import BuiltInJobs
import CommandLineClient
import Foundation
import JSON
import JobKit
import PluginHost
import ProcessKit
import TimeZones

/// `thalweg connections test`.
extension RunnerSettings {
    private static let testSeconds = 15

    /// Tries a connection as far as these settings allow. That happens in another process, because a database driver
    /// that crashes or hangs must not harm the node.
    ///
    /// - Parameter connection: JSON, as a runner gets it, and its `tenantId`. For the type of a plug-in,
    ///   `plugin` has its package.
    package func test(connection: [UInt8]) async -> (works: Bool, detail: String) {
        do {
            return try await onOwnThread { try self.testInChild(connection) }
        } catch {
            return (false, "the test could not be made: \(error)")
        }
    }

    private func testInChild(_ connection: [UInt8]) throws -> (works: Bool, detail: String) {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        let child = try ChildProcess(
            try RunnerSupervisor.runnerCommand() + ["--test-connection"] + self.arguments,
            input: .pipe,
            output: .file(folder + "/result"),
            errors: "/dev/null",
            environment: RunnerSupervisor.proxyOverrides.merging(["SWIFT_BACKTRACE": "enable=no"]) { $1 }
        )
        child.writeLine(String(decoding: connection, as: UTF8.self))
        guard let ending = child.waitForEnd(seconds: Double(Self.testSeconds)) else {
            return (false, "no answer within \(Self.testSeconds) seconds")
        }
        // A driver may have printed lines of its own.
        let lines = try Files.read(folder + "/result").split(separator: 10)
        guard let result = lines.compactMap({ try? JSONParser.parse($0) }).last?.objectValue,
            let detail = result["detail"]?.stringValue
        else { return (false, "the test crashed with \(ending); the driver may be broken") }
        return (result["works"] == .bool(true), detail.replacing("--allow-", with: "the node's --runner-allow-"))
    }

    /// The child's part.
    func testConnectionFromInput() async throws {
        BuiltInJobs.protectProcess()
        let limits = JSONLimits(bytes: 2 * PluginPackage.byteLimit, stringBytes: 2 * PluginPackage.byteLimit)
        let given = try JSONParser.parse(Array((readLine() ?? "").utf8), limits: limits)
        let allowances = self.allowances.of(tenant: given.text("tenantId"))
        let (works, detail) = try await BuiltInJobs.with(allowances, zones: SystemTimeZones()) { jobs in
            guard let plugin = given.member("plugin") else { return await jobs.test(Connection(given)) }
            guard self.runsPlugins else { return (false, "this node runs no plug-ins; start it with --runner") }
            return await jobs.test(Connection(given)) { context in
                let zip = Array(Data(base64Encoded: plugin.text("zip")) ?? Data())
                let content = try PluginPackage(zip: zip, digest: plugin.text("digest"))
                return try await RunningPlugin.with(content, allowances: context.allowances) {
                    try await $0.testConnection(context)
                }
            }
        }
        try Console.line(JSONValue(members: ["works": .bool(works), "detail": .string(detail)]).compactText)
    }
}
