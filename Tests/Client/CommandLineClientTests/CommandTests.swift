import CommandParsing
import FeatureKit
import InstalledFeatures
import Testing

@testable import ClusterAdminFeature
@testable import CommandLineClient

private var featureCommands: [any ParsableCommand.Type] {
    installedFeatures.flatMap { $0.commands.values.joined() } + [ContextCommand.self]
}

@Suite struct CommandTests {
    private struct Root: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "thalweg",
            subcommands: featureCommands
        )
    }

    /// The exit code of a command line that never gets as far as running.
    private func exitCode(_ arguments: [String]) -> Int32? {
        do {
            _ = try Root.parseAsRoot(arguments)
            return nil
        } catch {
            return ClientCommands.exitCode(for: error, of: Root.self).rawValue
        }
    }

    @Test func `every command has a name of its own and says what it is for`() {
        let configurations = featureCommands.map { $0.configuration }

        #expect(Set(configurations.map { $0.commandName }).count == configurations.count)
        #expect(configurations.allSatisfy { !$0.abstract.isEmpty })
        #expect(
            configurations.allSatisfy { configuration in
                configuration.discussion.contains("Example") || !configuration.subcommands.isEmpty
            }
        )
    }

    @Test(
        arguments: [
            ["start"], ["start", "p", "--count", "0"], ["start", "p", "--version", "0"],
            ["start", "p", "--idempotency-key", "a b"], ["start", "p", "--timeout", "soon"], ["cancel"],
            ["cancel", "abc"], ["instances", "--limit", "0"], ["publish"], ["signal"],
            ["modify", "1"], ["modify", "1", "--move", "a"], ["modify", "1", "--terminate", "a", "--variables", "{}"],
            ["suspend"], ["resume", "x"], ["delete"], ["lint"], ["processes", "show"],
            ["cancel", "1", "--process", "p"],
            ["cancel", "--state", "completed"], ["resolve", "--process", "p", "--retries", "2"],
            ["cancel", "1", "--dry-run"],
            ["migrate", "--rule", "r"], ["migrate", "--process", "p", "--rule", "r", "--to", "2"], ["rewind", "1"],
            ["migrate", "1", "--to", "2", "--map", "a", "--canary", "1"],
            ["migrate", "1", "--map", "a"], ["migrate", "1", "--to", "x", "--map", "a"],
            ["resolve", "1", "--retries", "0"],
            ["tasks", "assign", "1"], ["variables", "set", "1"], ["work", "pay"], ["work", "pay", "--exec", ""],
            ["work", "pay", "--exec", "x", "--parallel", "0"], ["work", "pay", "--exec", "x", "--timeout", "1ms"],
            ["work", "pay", "--exec", "x", "--max-jobs", "0"], ["work", "pay", "--exec", "x", "--output-limit", "-1"],
            ["jobs", "--all", "--watch"], ["signal", "s", "--watch"], ["instances", "--since", "noon"],
            ["nonsense"], ["status", "--nonsense"], ["certs", "create-ca"], ["certs", "show"],
            ["certs", "create-node", "--ca", "a", "--node", "-1", "--host", "h", "--out", "b"],
            ["certs", "create-node", "--ca", "a", "--node", "1", "--out", "b"], ["certs", "renew", "--ca", "a"],
        ])
    func `wrong usage is exit code 2`(arguments: [String]) {
        #expect(self.exitCode(arguments) == 2)
    }

    @Test(
        arguments: [
            (["instancs"], "Did you mean 'instances'?"), (["stauts", "--json"], "Did you mean 'status'?"),
            (["tasks", "complet", "1"], "Did you mean 'complete'?"), (["claim"], "Did you mean 'tasks claim'?"),
            (["qqqq"], "See 'thalweg --help'."), (["start", "statu"], nil), (["tasks", "--nonsense"], nil),
        ] as [([String], String?)]
    )
    func `a mistyped command gets a guess`(arguments: [String], ending: String?) {
        let text = Spelling.unknownCommand(in: arguments, of: Root.self)

        #expect(ending.map { text?.hasSuffix($0) == true } ?? (text == nil), "\(text ?? "nothing")")
    }

    @Test(
        arguments: [
            (["start", "--json"], #"{"error":"Missing expected argument '<process-id>'","exitCode":2}"#),
            (["start", "p", "--count", "--json"], #"{"error":"Missing value for '--count <count>'","exitCode":2}"#),
            (["stauts", "--json"], #"{"error":"'thalweg' has no command 'stauts'. Did you mean 'status'?","#),
            (["start", "p", "--", "--json"], "Error: Unexpected argument '--json'\nUsage: thalweg start"),
            (["alarms", "ack"], "Error: Missing expected argument '<id>'"),
        ])
    func `an error in the arguments obeys --json`(arguments: [String], start: String) throws {
        let ending = try #require(throws: CommandExit.self) { try Root.parseAsRoot(arguments) }

        #expect(ClientCommands.errorText(of: ending, arguments: arguments, root: Root.self).hasPrefix(start))
    }

    @Test func `an empty value does not take the next word`() {
        #expect(self.exitCode(["publish", "--correlation-key=", "paid"]) == nil)
        #expect(self.exitCode(["publish", "paid", "--correlation-key=", "x"]) == 2)
    }

    @Test func `every command that lists can be watched`() {
        func lists(_ commands: [any ParsableCommand.Type]) -> [any ParsableCommand.Type] {
            commands.flatMap { command in
                let children = command.configuration.subcommands
                return children.isEmpty && command.configuration.abstract.hasPrefix("List")
                    ? [command] : lists(children)
            }
        }
        let all = lists(featureCommands)

        let unwatched = all.filter { !$0.helpMessage(columns: 200).contains("--watch") }.map { "\($0)" }

        // Contexts and backups are files on this machine, and a comparison reads every row.
        #expect(all.count > 15)
        #expect(
            unwatched.sorted() == ["BackupListCommand", "\(ClusterCompareCommand.self)", "\(ContextCommand.List.self)"]
        )
    }

    @Test(arguments: [["--help"], ["help", "work"], ["work", "--help"]])
    func `help is exit code 0`(arguments: [String]) {
        #expect((self.exitCode(arguments) ?? 0) == 0)
    }

    @Test(
        arguments: [
            ["status", "--strict", "--json"], ["deploy", "a.bpmn", "b.form"],
            ["start", "p", "--version", "2", "--variables", "{}", "--await", "--timeout", "PT5S"],
            ["start", "p", "--variables", "-", "--idempotency-key", "k", "--count", "5"],
            ["instances", "--process", "p", "--state", "active", "--all"], ["instance", "1"], ["cancel", "1", "2"],
            ["incidents", "--state", "all"], ["resolve", "1", "--retries", "3"],
            ["signal", "harvest"], ["signal", "harvest", "--waiting", "--json"],
            [
                "modify", "1", "--activate", "a", "--move", "b:c", "--move", "5:c", "--terminate", "6", "--variables",
                "{}",
            ],
            ["lint", "a.bpmn", "--json"], ["processes"], ["processes", "show", "p"], ["processes", "delete", "1"],
            ["cancel", "--process", "p", "--yes"], ["resolve", "--state", "active", "--dry-run"],
            ["migrate", "--process", "p", "--to", "2"], ["instance", "1", "--watch"],
            ["suspend", "1", "2"], ["resume", "1", "--json"], ["delete", "5"],
            ["migrate", "1", "3", "--to", "2", "--map", "a", "--map", "b:c"],
            ["publish", "m", "--correlation-key", "k", "--ttl", "1h", "--message-id", "i"],
            ["jobs", "--type", "t", "--state", "failed"], ["tasks"], ["tasks", "--assignee", "ada"],
            ["tasks", "complete", "1", "--variables", "@f"], ["tasks", "assign", "1", "--user", "ada"],
            ["variables", "set", "1", "{}", "--local"], ["certs", "show", "a", "--json"],
            ["certs", "create-ca", "--out", "a", "--cluster-id", "00112233aabbccdd", "--not-after", "-5"],
            ["work", "pay", "--exec", "x", "--parallel", "8", "--backoff", "30s", "--max-jobs", "3", "--lease"],
        ])
    func `right usage is accepted`(arguments: [String]) {
        #expect(self.exitCode(arguments) == nil)
    }
}
