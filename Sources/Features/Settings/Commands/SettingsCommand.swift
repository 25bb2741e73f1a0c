package import CommandLineClient
package import CommandParsing
package import DrillsFeature
import Glibc
package import JSON

/// `settings`: the options of `serve` that the cluster keeps.
package struct SettingsCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "settings",
        abstract: "Keep options of 'serve' in the cluster, for all nodes or for one site.",
        discussion: """
            A node takes each option from its command line, its site, the cluster, what it remembers, or the default, \
            in this order. See docs/guides/settings.md.

            Example:
              thalweg settings set history-retention 400d
            """,
        subcommands: [List.self, Set.self, Unset.self],
        defaultSubcommand: List.self
    )

    package init() {}

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the settings, each node's values in force, and which nodes need a restart.",
            discussion: "Example:\n  thalweg settings list --all"
        )

        @Flag(help: "Also list those that have their default on all nodes.")
        var all = false

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform(watch) { session in
                let answer = try await session.settings(.get, nil)
                try session.show(answer) { SettingsList(answer).lines(all: all, width: session.terminal.width) }
            }
        }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Set options, once the nodes that can be reached have tried them.",
            discussion: """
                A flag takes true or false. For an option that names a file, the cluster stores the content of that \
                file on this machine. Options that belong together go into one command, and a repeatable option is \
                named once for each value.

                Examples:
                  thalweg settings set history-retention 400d --restart
                  thalweg settings set backup-dir /mnt/backup backup-every 6h --site north
                  thalweg settings set alarms alarms.json
                """
        )

        @Argument(help: ArgumentHelp("An option's name without dashes, and its value.", valueName: "name value"))
        var words: [String]

        @Option(help: ArgumentHelp("Only for the nodes of this site.", valueName: "name"))
        var site: String?

        @Flag(help: "If the nodes need a restart for it, restart them in turn. Standalone runners keep running.")
        var restart = false

        @OptionGroup var restartOptions: RestartOptions
        @OptionGroup var common: CommonOptions

        func validate() throws {
            guard let name = words.last, !words.count.isMultiple(of: 2) else { return }
            throw ValidationError("'\(name)' has no value. Give each name one, like: auth true")
        }

        func run() async throws {
            let pairs = stride(from: 0, to: words.count, by: 2).map { (name: words[$0], value: words[$0 + 1]) }
            try await common.perform { session in
                let known = SettingsList(try await session.settings(.get, nil))
                var body = SettingsEdit()
                body.site = site
                body.set = try pairs.map { name, value in
                    SettingAssignment(name, to: known.takesFile(name) ? try Self.content(of: value) : value)
                }
                let turns = restart ? await RestartInTurn(session, restartOptions, isNodesOnly: true) : nil
                let (answer, lines) = try await session.setSettings(body, names: pairs.map(\.name), restarting: turns)
                try session.show(answer) { lines }
            }
        }

        private static func content(of path: String) throws -> String {
            guard let text = String(validating: try FileContents.read(path, limit: 128 << 10), as: UTF8.self) else {
                throw ClientFailure.usage("\(path) is not UTF-8; convert it")
            }
            return text
        }
    }

    struct Unset: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unset",
            abstract: "Remove settings. A node keeps the retention that it has in force.",
            discussion: "Example:\n  thalweg settings unset backup-every --site north"
        )

        @Argument(help: ArgumentHelp("The options' names without dashes.", valueName: "name"))
        var names: [String]

        @Option(help: ArgumentHelp("Remove this site's setting, not that of all nodes.", valueName: "name"))
        var site: String?

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { session in
                var body = SettingsEdit()
                body.site = site
                body.unset = names
                let answer = try await session.changeSettings(body)
                try session.show(answer) { SettingsList(answer).outcome(of: "unset", names, site: site) }
            }
        }
    }
}

extension Session {
    /// Saves a change, and puts it into effect if it is given a restart.
    ///
    /// - Returns: the settings afterwards, and what is left to say.
    package func setSettings(_ body: SettingsEdit, names: [String], restarting turns: RestartInTurn?) async throws -> (
        answer: JSONValue, lines: [String]
    ) {
        var turns = turns
        try await turns?.check()
        let answer = try await changeSettings(body)
        let lines = SettingsList(answer).outcome(of: "set", names, site: body.site)
        guard let turns, SettingsList(answer).needsRestart else { return (answer, lines) }
        for line in lines { try turns.say(line) }
        for line in RestartInTurn.summary(of: try await turns.run()) { try turns.say(line) }
        return (try await settings(.get, nil), [])
    }

    package func settings(_ method: APIRequest.Method, _ body: SettingsEdit?) async throws -> JSONValue {
        try await settings(method, path: "/settings", body)
    }

    package func settings(_ method: APIRequest.Method, path: String, _ body: SettingsEdit?) async throws -> JSONValue {
        var request = request(method, path: path, body.map { JSONValue($0) }, about: "the settings")
        guard body != nil else { return try await connection.send(request) }
        request.timeout = .seconds(120)
        return try await withProgress({ "the nodes are trying the settings" }) { [request] in
            try await connection.send(request)
        }
    }

    /// At a terminal, asks before a change that deletes data.
    fileprivate func changeSettings(_ body: SettingsEdit) async throws -> JSONValue {
        var shown: [String] = []
        func warn(of texts: [String]) {
            for text in texts where !shown.contains(text) {
                shown.append(text)
                Console.note("Warning: " + TerminalText.sanitized(text))
            }
        }
        // A script that is started from a terminal mostly has its output redirected.
        if !isJSON, [STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO].allSatisfy({ isatty($0) == 1 }) {
            warn(of: try await settings(.post, path: "/settings/check", body).read(as: SettingsNotes.self).deletions)
            guard shown.isEmpty || Console.answer(to: "Save it? (yes/no) ") == "yes" else {
                throw ClientFailure.refused("nothing was saved")
            }
        }
        let answer = try await settings(.patch, body)
        let notes = answer.read(as: SettingsNotes.self)
        if !isJSON { warn(of: notes.deletions + notes.warnings) }
        return answer
    }
}
