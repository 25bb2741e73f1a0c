import Basics
package import CommandLineClient
package import CommandParsing
import JSON

/// `secrets`: what `{{secrets.NAME}}` stands for.
package struct SecretsCommand: AsyncParsableCommand, Noun {
    package static let configuration = CommandConfiguration(
        commandName: "secrets",
        abstract: "Manage the secrets that connectors use as {{secrets.NAME}}.",
        discussion: """
            Values are stored encrypted, and are never displayed. See docs/guides/connections.md.

            Example:
              thalweg secrets set SHOP_TOKEN
            """,
        subcommands: [List.self, ShowCommand<Self>.self, Set.self, Delete.self],
        defaultSubcommand: List.self
    )

    package static let lookup = ItemLookup(
        "secret",
        example: "SHOP_TOKEN",
        in: SearchRequest(collection: "/secrets", subject: "secrets", root: APIRequest.ownRoot, filtersByTenant: true),
        by: "name"
    )

    package init() {}

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List secrets, without their values.",
            discussion: """
                Example:
                  thalweg secrets list
                """
        )

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            let search = SearchRequest(
                collection: "/secrets",
                subject: "secrets",
                sortField: "name",
                root: APIRequest.ownRoot,
                filtersByTenant: true
            )
            let format = ListFormat(
                emptyText: "no secrets; set one with: thalweg secrets set NAME",
                columns: [
                    .key("NAME"), .text("TENANT").dropped(1), .text("HOSTS"), .text("PROCESSES"), .time("UPDATED"),
                ],
                cells: { item in
                    func list(_ name: String) -> String {
                        (item.member(name)?.arrayValue ?? []).compactMap(\.stringValue).joined(separator: ", ")
                    }
                    return [
                        item.text("name"), item.text("tenantId"), list("hosts"), list("processes"),
                        TerminalText.timestamp(item.text("updatedAt")),
                    ]
                }
            )
            try await self.common.perform { try await $0.list(search, options: self.list, format: format) }
        }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Create a secret, or replace its value. It keeps the limits that you do not name.",
            discussion: """
                The value is prompted for, or read as one line from standard input. It is never an argument, because \
                other users can see command lines.

                Examples:
                  thalweg secrets set SHOP_TOKEN
                  thalweg secrets set SHOP_TOKEN --file token.txt --host '*.shop.example.com' --process order
                """
        )

        @Argument(help: "The name that models refer to.")
        var name: String

        @Option(help: ArgumentHelp("Read the value from a file, without its last line break.", valueName: "file"))
        var file: String?

        @Option(
            help: ArgumentHelp(
                "A server that it may be sent to; repeatable. Default: those that the model names itself.",
                valueName: "host"
            )
        )
        var host: [String] = []

        @Option(
            help: ArgumentHelp("A process that may use it; repeatable. Default: all in the tenant.", valueName: "id")
        )
        var process: [String] = []

        @Option(help: ArgumentHelp("Reset a setting: host or process. Repeatable.", valueName: "option"))
        var unset: [String] = []

        @OptionGroup var common: CommonOptions

        private func value() throws -> String {
            guard let file else {
                return try PasswordPrompt.secret("\(TerminalText.sanitized(name)): ", noun: "secret")
            }
            guard let text = String(validating: try FileContents.read(file, limit: 16 << 10), as: UTF8.self) else {
                throw ClientFailure.usage("\(file) is not UTF-8; convert it, or encode it in Base64")
            }
            return String(text.trimmingPrefix("\u{FEFF}").dropLast(text.last?.isNewline == true ? 1 : 0))
        }

        func run() async throws {
            try await self.common.perform { session in
                var given = SecretSettings(value: try self.value())
                if !self.host.isEmpty { given.hosts = self.host }
                if !self.process.isEmpty { given.processes = self.process }
                var body = JSONFields(given)
                let settings = [("host", "hosts"), ("process", "processes")]
                try JSONFields.check(unset: self.unset, among: settings.map(\.0))
                try body.keep(settings, of: try await session.stored(self.name, in: "secrets"), unset: self.unset)
                let path = "/secrets/" + self.name.percentEncoded
                let request = session.request(.put, path: path, body.value, about: "secret \(self.name)")
                try await session.change(request, saying: "secret \(self.name) saved")
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a secret. Connectors that use it will fail.",
            discussion: """
                Example:
                  thalweg secrets delete SHOP_TOKEN
                """
        )

        @Argument(help: "The secret's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let path = "/secrets/" + self.name.percentEncoded
                let request = session.request(.delete, path: path, nil, about: "secret \(self.name)")
                try await session.change(request, saying: "secret \(self.name) deleted")
            }
        }
    }
}
