import CommandLineClient
import CommandParsing
import HTTPAPI
import JSON

struct RetentionCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retention",
        abstract: "Have a process keep its history for a shorter time than the cluster, or list those that do.",
        discussion: """
            A root instance is deleted with all that it has called when it has ended that long ago. The lake keeps it.

            Example:
              thalweg retention job-application 7d
            """
    )

    @Argument(help: "The id of a process.")
    var process: String?

    @Argument(help: "A duration such as 7d, or 'none' for that of the cluster.")
    var period: String?

    @Flag(help: "Set it although that deletes instances at once.")
    var yes = false

    @OptionGroup var common: CommonOptions

    func validate() throws { _ = try milliseconds() }

    private func milliseconds() throws -> Int64? {
        try period.flatMap { $0 == "none" ? nil : try DurationArgument.lifetime($0).milliseconds }
    }

    func run() async throws {
        try await common.perform { session in
            guard let process, let period else { return try await list(session) }
            var rule = ProcessRetention(processID: process, milliseconds: try milliseconds())
            rule.tenantID = session.connection.tenant ?? rule.tenantID
            func request(_ query: String) -> APIRequest { .own(.post, "/retentions" + query, JSONValue(rule)) }
            let effect = try await session.connection.send(request("?dryRun=true")).read(as: RetentionEffect.self)
            let count = (effect.isLowerBound ? "more than " : "") + TerminalText.counted(effect.count, "instance")
            guard yes || effect.count == 0 else {
                throw ClientFailure.refused("This would delete \(count) at once. Add --yes to do so")
            }
            let answer = try await session.connection.send(request(""))
            let time = rule.milliseconds == nil ? "as long as the cluster" : "for \(period)"
            try session.show(answer) { ["'\(process)' keeps its history \(time); deleting \(count)"] }
        }
    }

    private func list(_ session: Session) async throws {
        let answer = try await session.connection.send(.own(.get, "/retentions"))
        try session.show(answer) {
            let lines = answer.items(as: ProcessRetention.self).filter { $0.processID == process ?? $0.processID }.map {
                TerminalText.sanitized(
                    "\($0.processID) (\($0.tenantID)): \(DurationArgument(milliseconds: $0.milliseconds ?? 0))"
                )
            }
            return lines.isEmpty ? ["no retention but the cluster's"] : lines
        }
    }
}
