import Basics
import BuiltInJobs
import CommandLineClient
import CommandParsing
import JSON
import JobKit

struct ConnectionsCommand: AsyncParsableCommand, Noun {
    static let configuration = CommandConfiguration(
        commandName: "connections",
        abstract: "Manage connections: the addresses and secrets that built-in jobs use.",
        discussion: """
            A job refers to a connection by name, and receives it while it runs. Stored secrets are never displayed.

            Examples:
              thalweg connections set shop --setting url=https://shop.example.com/api
              thalweg connections test shop
            """,
        subcommands: [List.self, ShowCommand<Self>.self, Set.self, Test.self, Trust.self, Delete.self],
        defaultSubcommand: List.self
    )

    static let lookup = ItemLookup(
        "connection",
        example: "shop",
        in: SearchRequest(
            collection: "/connections",
            subject: "connections",
            root: APIRequest.ownRoot,
            filtersByTenant: true
        ),
        by: "name"
    )

    private static func request(
        _ method: APIRequest.Method,
        _ name: String,
        _ action: String = "",
        body: JSONFields? = nil,
        in session: Session
    ) -> APIRequest {
        session.request(
            method,
            path: "/connections/" + name.percentEncoded + action,
            body?.value,
            about: "connection \(name)"
        )
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List connections, and the jobs that have used them.",
            discussion: """
                Example:
                  thalweg connections list
                """
        )

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            let root = APIRequest.ownRoot
            let search = SearchRequest(
                collection: "/connections",
                subject: "connections",
                sortField: "name",
                root: root,
                filtersByTenant: true
            )
            let format = ListFormat(
                emptyText: "no connections; make one with: thalweg connections set",
                columns: [
                    .key("NAME"), .text("TENANT").dropped(1), .text("TYPE").dropped(2), .text("ADDRESS"),
                    .text("SECRETS"),
                    .time("LAST USED"), .message("USED BY"),
                ],
                cells: { item in
                    func list(_ name: String) -> String {
                        (item.member(name)?.arrayValue ?? []).compactMap(\.stringValue).joined(separator: ", ")
                    }
                    let address = ["url", "host", "path", "dsn"].compactMap { item.member("settings")?.text($0) }
                    return [
                        item.text("name"), item.text("tenantId"), item.text("type"),
                        address.first { !$0.isEmpty } ?? "", list("secretNames"),
                        TerminalText.timestamp(item.text("lastUsedAt")), list("usedBy"),
                    ]
                }
            )
            try await self.common.perform { try await $0.list(search, options: self.list, format: format) }
        }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Create a connection, or change the settings and secrets that you name.",
            discussion: """
                \(BuiltInJobs.connectionTypes.map { "Type \($0.name) has \($0.summary)" }.joined(separator: "\n"))

                A change that could send the secrets elsewhere needs them again. Another type starts without settings.

                Examples:
                  thalweg connections set shop --setting url=https://shop.example.com/api --setting auth=bearer \
                --secret token
                  thalweg connections set books --type plain --setting user=batch --secret password --process bookings
                """
        )

        @Argument(help: "The name that jobs refer to.")
        var name: String

        @Option(help: "One of the types above, or that of a plug-in, like acme.api. At first http.")
        var type: String?

        @Option(help: ArgumentHelp("A setting that is not secret; repeatable.", valueName: "name=value"))
        var setting: [String] = []

        @Option(
            help: ArgumentHelp(
                "A secret to prompt for, or to read as a line of standard input; repeatable.",
                valueName: "name"
            )
        )
        var secret: [String] = []

        @Option(help: ArgumentHelp("A secret to read from a file; repeatable.", valueName: "name=file"))
        var secretFile: [String] = []

        @Option(
            help: ArgumentHelp("A process that may use it; repeatable. Default: all in the tenant.", valueName: "id")
        )
        var process: [String] = []

        @Option(help: ArgumentHelp("Remove a setting, a secret or 'process'; repeatable.", valueName: "name"))
        var unset: [String] = []

        @OptionGroup var common: CommonOptions

        func validate() throws {
            guard (self.setting + self.secretFile).allSatisfy({ $0.contains("=") }) else {
                throw ValidationError("--setting takes NAME=VALUE, and --secret-file takes NAME=FILE")
            }
            guard !self.secret.contains(where: { $0.contains("=") }) else {
                throw ValidationError(
                    "--secret takes only a name, because other users can see command lines. The value is prompted for."
                )
            }
        }

        private static func split(_ pair: String) -> (name: String, value: String) {
            (String(pair.prefix { $0 != "=" }), String(pair.drop { $0 != "=" }.dropFirst()))
        }

        func run() async throws {
            try await self.common.perform { session in
                var (body, settings, secrets) = (JSONFields(), JSONFields(), JSONFields())
                for (name, value) in self.setting.map(Self.split) { settings[name] = .string(value) }
                for name in self.secret {
                    secrets[name] = .string(try PasswordPrompt.secret("\(name): ", noun: "secret"))
                }
                for (name, file) in self.secretFile.map(Self.split) {
                    let bytes = try FileContents.read(file, limit: 64 << 10)
                    guard !bytes.contains(0) else {
                        throw ClientFailure.refused(
                            "'\(file)' is binary, but a secret is a text in UTF-8. If it is PKCS#12, convert it with "
                                + "'openssl pkcs12 -nodes -in FILE -out all.pem'"
                        )
                    }
                    secrets[name] = .string(String(decoding: bytes, as: UTF8.self))
                }
                let stored = try await session.stored(self.name, in: "connections")
                let type = self.type ?? stored?.text("type") ?? "http"
                let old = stored?.text("type") == type ? stored : nil
                let names = old?.member("settings")?.objectValue?.keys ?? []
                let secretNames = old?.member("secretNames")?.arrayValue?.compactMap(\.stringValue) ?? []
                try JSONFields.check(unset: self.unset, among: names + secretNames + ["process"])
                // A name may change from a setting to a secret, or back.
                let kept = names.filter { secrets[$0] == nil }.map { ($0, $0) }
                try settings.keep(kept, of: old?.member("settings"), unset: self.unset)
                let untouched = secretNames.filter { secrets[$0] == nil && settings[$0] == nil }
                body.set("keepSecrets", toAny: untouched.filter { !self.unset.contains($0) })
                (body["type"], body["settings"], body["secrets"]) = (.string(type), settings.value, secrets.value)
                body.set("processes", toAny: self.process)
                try body.keep([("process", "processes")], of: stored, unset: self.unset)
                let request = ConnectionsCommand.request(.put, self.name, body: body, in: session)
                try await session.change(request, saying: "connection \(self.name) saved")
            }
        }
    }

    struct Test: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "test",
            abstract: "Test a connection on a runner: log in, and request its url or testPath.",
            discussion: """
                Example:
                  thalweg connections test shop
                """
        )

        @Argument(help: "The connection's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let answer = try await session.connection.send(
                    ConnectionsCommand.request(.post, self.name, "/test", in: session)
                )
                let result = answer.read(as: ConnectionTestResult.self)
                guard result.works else {
                    throw ClientFailure.refused("connection \(self.name) does not work: \(result.detail)")
                }
                try session.show(answer) {
                    [TerminalText.sanitized("connection \(self.name) works: \(result.detail)")]
                }
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a connection. Jobs that use it will fail.",
            discussion: """
                Example:
                  thalweg connections delete shop
                """
        )

        @Argument(help: "The connection's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let request = ConnectionsCommand.request(.delete, self.name, in: session)
                try await session.change(request, saying: "connection \(self.name) removed")
            }
        }
    }
}
