import CommandLineClient
import CommandParsing
import JSON
import ProcessKit

struct RecordCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "record",
        abstract: "Write a test that replays a real process instance.",
        discussion: """
            The test gives the answers that workers and people gave, in their order, and expects what happened. It \
            holds the instance's real data. It is replayed against the server's files, with a warning if it fails.

            Example:
              thalweg test record 2251799813685249 --output incident.test.yaml
            """
    )
    private static let warning = "This test holds real data. Remove personal data and secrets before you commit it."
    private static let verdicts = ["PASS": "; it passes", "FAIL": ", but it fails"]

    @Argument(help: "The key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("A new file to write. Default: standard output.", valueName: "file")
    )
    var output: String?

    @Flag(help: "Exit with 1 unless the test passes its replay. It is written either way.")
    var strict = false

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.performOnProject { session in
            if let output, Files.exists(output) { throw ClientFailure.usage("\(output) exists. Choose another name") }
            let history = try await session.withProgress({ "reading the history" }) { try await self.history(session) }
            var recording = Recording(history)
            let test = recording.test()
            let yaml = YAMLWriter.text(test)
            let replay = await session.withProgress({ "replaying it" }) {
                await Self.replay(yaml, history, session)
            }
            let notes = [Self.warning] + recording.warnings + replay.notes
            let lines = notes.flatMap { $0.split(whereSeparator: \.isNewline) }.map {
                TerminalText.sanitized(String($0))
            }
            let text = lines.map { "# \($0)\n" }.joined() + yaml
            if let output {
                try Files.write(text.utf8, to: output)
                try session.show(JSONFields(texts: ["file": output, "replay": replay.outcome]).value) {
                    ["wrote \(output)" + (Self.verdicts[replay.outcome] ?? ", but could not replay it")]
                }
            } else {
                try Console.output(session.isJSON ? test.compactText + "\n" : text)
            }
            for note in notes { Console.note("Warning: " + TerminalText.sanitizedLines(note)) }
            if strict, replay.outcome != "PASS" { throw ExitCode(ClientFailure.Code.refused.rawValue) }
        }
    }

    private static func replay(_ test: String, _ history: InstanceHistory, _ session: Session) async
        -> (outcome: String, notes: [String])
    {
        do {
            let folder = try Files.makeTemporaryFolder()
            defer { Files.removeTree(folder) }
            try Files.write(test.utf8, to: folder + "/recorded.test.yaml")
            let file = try YAMLValue(contentsOf: folder + "/recorded.test.yaml", named: "the test")
            let written = try TestCase.all(in: file, folder: folder)[0]
            let lines = try await history.failure(of: written, with: RemoteHistory(session: session))
            let note = "This test fails when it is replayed. Correct it before you rely on it:"
            return lines.isEmpty ? ("PASS", []) : ("FAIL", [([note] + lines).joined(separator: "\n  ")])
        } catch {
            let reason = ClientFailure(ofProject: error)?.message ?? "\(error)"
            return ("UNKNOWN", ["This test could not be replayed, so it may fail: \(reason)"])
        }
    }

    private func history(_ session: Session) async throws -> InstanceHistory {
        let request = APIRequest(.get, "process-instances", key.text, about: "process instance \(key)")
        let instance = try await session.connection.send(request)
        var histories = try await Histories(of: [instance], from: RemoteHistory(session: session))
        guard let history = try await histories.take(instance.text("processInstanceKey")) else {
            throw ClientFailure.refused(
                "The events of process instance \(key) are no longer kept, so it cannot be recorded"
            )
        }
        return history
    }
}
