import Basics
import CommandLineClient
package import CommandParsing
import Glibc
import JSON
import PluginHost
import ProcessKit

package struct PluginsCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "plugins",
        abstract: "Manage plug-ins: further jobs, triggers, functions and pages.",
        discussion: """
            A plug-in is a folder or zip file with a plugin.json. It runs on the runners once it is enabled. See \
            docs/guides/plugins.md.

            Examples:
              thalweg plugins install ./acme
              thalweg plugins enable acme
            """,
        subcommands: [
            List.self, Show.self, Install.self, Enable.self, Disable.self, Remove.self, NewPluginCommand.self,
            TestPluginCommand.self, PackPluginCommand.self, ElementTemplatesCommand.self,
        ],
        defaultSubcommand: List.self
    )

    package init() {}

    /// Plug-ins belong to no tenant.
    private static func request(_ method: APIRequest.Method, _ path: String = "", about subject: String) -> APIRequest {
        APIRequest(
            method: method,
            root: APIRequest.ownRoot,
            path: "/plugins" + path,
            isForAllTenants: true,
            subject: subject
        )
    }

    private static func items(in session: Session) async throws -> [JSONValue] {
        try await session.connection.send(Self.request(.get, about: "the plug-ins")).member("items")?.arrayValue ?? []
    }

    /// The packages of a plug-in, the last installed first.
    private static func packages(of id: String, version: String?, in session: Session) async throws -> [JSONValue] {
        let found = try await Self.items(in: session).filter { answer in
            let item = answer.read(as: ListedPlugin.self)
            return item.id == id && item.version == version ?? item.version
        }
        guard !found.isEmpty else {
            let name = id + (version.map { " in version \($0)" } ?? "")
            throw ClientFailure.refused("plug-in \(name) is not installed; 'thalweg plugins' lists what is")
        }
        return found
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List plug-ins with their versions and states.",
            discussion: """
                Example:
                  thalweg plugins list --watch
                """
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform(self.watch) { session in
                let items = try await PluginsCommand.items(in: session)
                if session.isJSON { return try Console.lines(items.map(\.compactText)) }
                guard !items.isEmpty else { return Console.note("no plug-ins; add one with: thalweg plugins install") }
                var table = Table([
                    .key("ID"), .text("VERSION"), .text("STATE"), .number("RUNNERS"), .message("REASON"),
                ])
                for item in items.map({ $0.read(as: ListedPlugin.self) }) {
                    let count = item.runners.count { ["running", "draining"].contains($0.state) }
                    // These states come from runners, so without any the user may not see them.
                    let isHidden = item.runners.isEmpty && ["running", "draining", "failed"].contains(item.state)
                    table.append([item.id, item.version, item.state, isHidden ? "" : "\(count)", item.reason ?? ""])
                }
                try Console.lines(table.lines(fitting: session.terminal.width))
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show what a plug-in brings, what it asks for, and its state on each runner.",
            discussion: """
                Example:
                  thalweg plugins show acme
                """
        )

        @Argument(help: "The plug-in's id.")
        var id: String

        @Option(help: "Show only this version.")
        var version: String?

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform(self.watch) { session in
                let items = try await PluginsCommand.packages(of: self.id, version: self.version, in: session)
                for (place, item) in items.enumerated() {
                    let text = PluginText(item.read(as: ListedPlugin.self))
                    try session.show(item) { (place == 0 ? [] : [""]) + text.all }
                }
            }
        }
    }

    struct Install: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "install",
            abstract: "Store a plug-in in the cluster. It does not run until it is enabled.",
            discussion: """
                Example:
                  thalweg plugins install acme-1.0.0.zip
                """
        )

        @Argument(
            help: "A folder or zip file with a plugin.json, or a shipped plug-in: accounting, einvoice, erp or shop.",
            completion: .file()
        )
        var path: String

        @OptionGroup var common: CommonOptions

        private func zip() async throws -> [UInt8] {
            do {
                return try await onOwnThread { [path] in try PluginKit.load(path).zipped() }
            } catch {
                throw ClientFailure.refused("\(error)")
            }
        }

        func run() async throws {
            try await self.common.perform { session in
                let answer = try await ObjectTransfer(session.connection).put(
                    PluginsCommand.request(.post, about: "the plug-in"),
                    ObjectTransfer.Terms(contentType: "application/zip"),
                    bytes: self.zip()
                )
                let item = answer.read(as: ListedPlugin.self)
                let text = PluginText(item)
                try session.show(answer) {
                    guard !item.isEnabled else { return ["\(text.name) is installed and enabled"] }
                    return ["\(text.name) installed"] + text.brings + text.needs
                        + ["Enable it with: thalweg plugins enable \(item.id)"]
                }
            }
        }
    }

    struct Enable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "enable",
            abstract: "Grant a plug-in what it asks for, and start it on the runners.",
            discussion: """
                It shows the hosts, folders and connections that the plug-in asks for, and at a terminal asks for \
                confirmation. Another version that was enabled finishes its jobs, and then stops.

                Examples:
                  thalweg plugins enable acme
                  thalweg plugins enable acme --version 1.0.0 --yes
                """
        )

        /// How long to wait for a runner to notice the plug-in, and for it to start.
        private static let patience: (notice: Duration, start: Duration) = (.seconds(3), .seconds(30))

        @Argument(help: "The plug-in's id.")
        var id: String

        @Option(help: "The version to enable. Default: the one that was installed last.")
        var version: String?

        @Flag(help: "Do not ask for confirmation.")
        var yes = false

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let all = try await PluginsCommand.packages(of: self.id, version: self.version, in: session)
                    .map { $0.read(as: ListedPlugin.self) }
                let chosen = all.first { $0.state != "rejected" } ?? all[0]
                guard chosen.state != "rejected" else {
                    throw ClientFailure.refused("\(self.id) was rejected: \(chosen.reason ?? "")")
                }
                let text = PluginText(chosen)
                if !session.isJSON { try Console.lines(["\(text.name) asks for:"] + text.needs) }
                if !self.yes, !session.isJSON, session.terminal.isOutputTerminal, isatty(STDIN_FILENO) == 1 {
                    Console.progress("Enable it? [y/N] ")
                    guard readLine()?.lowercased().first == "y" else {
                        throw ClientFailure.refused("it was not enabled")
                    }
                }
                var request = PluginsCommand.request(.post, "/\(self.id.percentEncoded)/enable", about: text.name)
                // Exactly what was shown, whatever has been installed since.
                request.body = .json(JSONValue(PluginChoice(digest: chosen.digest)))
                let item = try await Self.settled(session.connection.send(request), in: session)
                try session.show(item) { ["\(text.name) enabled"] + PluginText(item.read(as: ListedPlugin.self)).state }
            }
        }

        /// Waits until the runners have started it, so that the next command can use it.
        private static func settled(_ enabled: JSONValue, in session: Session) async throws -> JSONValue {
            var answer = enabled
            let start = ContinuousClock.now
            while case let item = answer.read(as: ListedPlugin.self), item.manifest?.member("command") != nil {
                let states = item.runners.map(\.state)
                let limit =
                    states.isEmpty ? Self.patience.notice : states.contains("starting") ? Self.patience.start : .zero
                guard ContinuousClock.now - start < limit else { break }
                try await Task.sleep(for: .milliseconds(200))
                let all = (try? await PluginsCommand.items(in: session)) ?? []
                answer = all.first { $0.read(as: ListedPlugin.self).digest == item.digest } ?? answer
            }
            return answer
        }
    }

    struct Disable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "disable",
            abstract: "Stop a plug-in when its running jobs have finished. Further jobs wait.",
            discussion: """
                Example:
                  thalweg plugins disable acme
                """
        )

        @Argument(help: "The plug-in's id.")
        var id: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            let request = PluginsCommand.request(
                .post,
                "/\(self.id.percentEncoded)/disable",
                about: "plug-in \(self.id)"
            )
            try await self.common.perform { try await $0.change(request, saying: "plug-in \(self.id) disabled") }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a plug-in, or one version of it, from the cluster.",
            discussion: """
                Example:
                  thalweg plugins remove acme --version 1.0.0
                """
        )

        @Argument(help: "The plug-in's id.")
        var id: String

        @Option(help: "Remove only this version.")
        var version: String?

        @OptionGroup var common: CommonOptions

        func run() async throws {
            let name = "plug-in \(self.id)" + (self.version.map { " \($0)" } ?? "")
            let path = "/" + self.id.percentEncoded + (self.version.map { "?version=" + $0.percentEncoded } ?? "")
            let request = PluginsCommand.request(.delete, path, about: name)
            try await self.common.perform { try await $0.change(request, saying: "\(name) removed") }
        }
    }
}
