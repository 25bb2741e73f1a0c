import AsyncHTTPClient
import CJobs
package import FEEL
import Glibc
package import JSON
import ProcessKit

/// What a runner's operator lets jobs do. Nothing is allowed unless it is listed.
package struct Allowances: Sendable {
    /// Paths of programs; those that end in a slash allow all that a folder has.
    package var commands: [String] = []
    /// `HOST`, `HOST:PORT`, `*.DOMAIN` or `*`.
    package var hosts: [String] = []
    package var folders: [String] = []
    /// Files with certificates that HTTPS trusts beside those of the system.
    package var authorities: [String] = []

    package init() {}
}

/// The built-in jobs that act on the world outside of the cluster (`docs/reference/jobs.md`).
package struct BuiltInJobs: Sendable {
    /// What a result may take as JSON.
    static let resultBytes = 2 << 20

    private let folders: AllowedFolders
    private let commands: AllowedCommands
    private let web: WebClient
    private let zones: any TimeZoneRules
    private let bookmarks = RowBookmarks()

    /// Makes them ready for the time of `body`.
    package static func with<Value>(
        _ allowances: Allowances,
        zones: any TimeZoneRules = FixedOffsetRules(),
        _ body: (BuiltInJobs) async throws -> Value
    ) async throws -> Value {
        // A program need not read its input.
        signal(SIGPIPE, SIG_IGN)
        return try await HTTPClient.withHTTPClient(
            configuration: WebClient.configuration(trusting: allowances.authorities)
        ) { client in
            try await body(
                BuiltInJobs(
                    folders: AllowedFolders(allowances.folders),
                    commands: AllowedCommands(allowances.commands),
                    web: WebClient(client, hosts: AllowedHosts(allowances.hosts)),
                    zones: zones
                )
            )
        }
    }

    /// For jobs that are done elsewhere.
    package var files: JobFiles { JobFiles(folders: folders) }

    /// Keeps the programs of jobs, which run as the same user, out of this process's memory and environment.
    package static func protectProcess() { cjobs_protect() }

    /// Does the work of one attempt. The result has no secret in it.
    ///
    /// - Throws: `JobFailure`.
    package func perform(_ kind: String, with value: JSONValue, _ attempt: Attempt) async throws -> JSONValue {
        let result: JSONValue
        switch kind {
        case "shell": result = try await onOwnThread { try ShellJob(value, commands, folders).run(attempt) }
        case "http": result = try await HTTPJob(value, web, folders, attempt).run()
        case "file":
            result = try await onOwnThread { try FileJob(value, folders, attempt).run(zones: zones, bookmarks) }
        case "transform": result = try await onOwnThread { try TransformJob(value, folders, zones, attempt).run() }
        default: throw JobFailure.unsupported("The job '\(kind)' is not supported by this version of Thalweg")
        }
        let masked = attempt.secrets.masked(result)
        guard masked.serialized().count <= Self.resultBytes else { throw JobFailure.resultTooLarge }
        return masked
    }

    /// Whether a connection's address answers and takes its login, and a sentence about that without any secret.
    package func test(_ connection: Connection) async -> (works: Bool, detail: String) {
        guard connection.type == "http" else { return (true, "its secrets can be decrypted; there is nothing to call") }
        let attempt = Attempt(jobKey: "0", number: 1, idempotencyKey: "", leaseEnd: .max)
        attempt.use(connection)
        let arguments = JSONValue(members: ["url": .string(connection.settings["testPath"] ?? "")])
        do {
            let status = try await HTTPJob(arguments, web, folders, attempt).probe()
            return ((200..<300).contains(status), "GET was answered with \(status)")
        } catch {
            return (false, attempt.secrets.masked("\(error)"))
        }
    }
}
