import CommandLineClient
import CommandParsing
import JSON

struct KeepHistoryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keep-history",
        abstract: "After a revert, go on without the work that only backups or the lake have.",
        discussion: """
            Ends the alarm other-history. The backups of the other history then expire as usual, and the lake moves \
            its rows to lost/ and goes on. To get that work back instead, restore the backup that the alarm names.

            Example:
              thalweg backup keep-history --server http://10.0.0.1:8080

            With --json one JSON document is printed, with the fields abandoned and failures.
            """
    )

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let path = "/backups/keep-history"
            let request = APIRequest(method: .post, root: APIRequest.ownRoot, path: path, subject: "the choice")
            let answer = try await session.connection.send(request)
            let histories = answer.read(as: AbandonedHistories.self)
            let failures = histories.failures.map(TerminalText.sanitized)
            try session.show(answer) {
                let lines = histories.abandoned.map { "gave up the other history in \(TerminalText.sanitized($0))" }
                return lines.isEmpty && failures.isEmpty ? ["no other history is known"] : lines
            }
            guard failures.isEmpty else { throw ClientFailure.refused(failures.joined(separator: "\n")) }
        }
    }
}
