package import CommandParsing
import JSON
import ProcessKit

package struct ContextCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "context",
        abstract: "Save server addresses and credentials under a name, and switch between them.",
        discussion: """
            Contexts are stored in ~/.config/thalweg/contexts.json, or in the file THALWEG_CONFIG; only you can read \
            it. The order of precedence is: options, the context named by --context, environment variables such as \
            THALWEG_URL, the current context. The current context is not used for a server that it does not list.

            Example:
              thalweg context set prod --url https://a:8080,https://b:8080 --user ada
              thalweg context use prod
            """,
        subcommands: [List.self, Save.self, Use.self, Delete.self],
        defaultSubcommand: List.self
    )

    package init() {}

    private static func change(_ body: (inout ContextFile) throws -> String) throws {
        try ClientCommands.readingFiles(isJSON: false) {
            var file = try ContextFile.load()
            let text = try body(&file)
            try file.save()
            try Console.line(TerminalText.sanitized(text))
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the contexts, without their secrets.",
            discussion: """
                Example:
                  thalweg context list
                """
        )

        @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
        var isJSON = false

        func run() throws {
            try ClientCommands.readingFiles(isJSON: self.isJSON) {
                let file = try ContextFile.load()
                var table = Table([.key("NAME"), .key("CURRENT"), .text("LOGIN"), .text("TENANT"), .message("URL")])
                var documents: [String] = []
                for (name, context) in file.contexts.sorted(by: { $0.key < $1.key }) {
                    let login = context.token == nil ? context.user : "a token"
                    let row = [name, name == file.current ? "yes" : nil, login, context.tenant, context.url]
                    table.append(row.map { $0 ?? "" })
                    var fields = JSONFields(texts: [
                        "name": name, "url": context.url, "user": context.user, "tenant": context.tenant,
                    ])
                    fields["isCurrent"] = .bool(name == file.current)
                    documents.append(fields.value.compactText)
                }
                try Console.lines(self.isJSON ? documents : table.lines(fitting: Terminal.current().width))
                if documents.isEmpty, !self.isJSON { Console.note("no contexts; see: thalweg context set --help") }
            }
        }
    }

    struct Save: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Create or update a context. The first one becomes the current context.",
            discussion: """
                Omitted options keep their values; an empty value removes the setting. A password or token is prompted \
                for, or read as one line from standard input. With --user alone, every command prompts for the \
                password.

                Example:
                  thalweg context set billing --url https://a:8080 --save-token < token
                """
        )

        @Argument(help: "The context's name.")
        var name: String

        @Option(help: "The server's address, or a comma-separated list of nodes.")
        var url: String?

        @Option(
            help: ArgumentHelp("The certificate authorities to trust (PEM).", valueName: "file"),
            completion: .file()
        )
        var caFile: String?

        @Option(help: ArgumentHelp("A client certificate (PEM).", valueName: "file"), completion: .file())
        var certFile: String?

        @Option(help: ArgumentHelp("The key of that certificate (PEM).", valueName: "file"), completion: .file())
        var keyFile: String?

        @Option(help: ArgumentHelp("The tenant to work in.", valueName: "id"))
        var tenant: String?

        @Option(help: ArgumentHelp("The user name to log in with.", valueName: "name"))
        var user: String?

        @Flag(help: "Save the user's password, unencrypted.")
        var savePassword = false

        @Flag(help: "Save an API token, unencrypted.")
        var saveToken = false

        func validate() throws {
            guard !self.name.isEmpty else { throw ValidationError("The context name must not be empty.") }
            if self.saveToken, self.savePassword || self.user != nil {
                throw ValidationError("--save-token cannot be combined with --user or --save-password.")
            }
        }

        func run() throws {
            try ContextCommand.change { file in
                if file.contexts.isEmpty { file.current = self.name }
                file.contexts[self.name] = try self.changed(file.contexts[self.name] ?? ClientContext())
                return "saved context \(self.name)"
                    + (file.current == self.name ? "" : "; switch to it with: thalweg context use \(self.name)")
            }
        }

        private func changed(_ old: ClientContext) throws -> ClientContext {
            var context = old
            func set(_ path: WritableKeyPath<ClientContext, String?>, _ text: String?, isFile: Bool = false) throws {
                guard let text else { return }
                context[keyPath: path] = text.isEmpty ? nil : isFile ? try Files.absolute(text) : text
            }
            try set(\.url, self.url)
            try set(\.tenant, self.tenant)
            try set(\.user, self.user)
            try set(\.authorityFile, self.caFile, isFile: true)
            try set(\.certificateFile, self.certFile, isFile: true)
            try set(\.keyFile, self.keyFile, isFile: true)
            guard context.url != nil else {
                throw ClientFailure.usage("context \(self.name) has no server address; set one with --url")
            }
            if self.user != nil { (context.password, context.token) = (nil, nil) }
            if self.saveToken {
                (context.user, context.password) = (nil, nil)
                context.token = try PasswordPrompt.secret("Token: ", noun: "token")
            }
            if self.savePassword {
                guard context.user != nil else { throw ClientFailure.usage("--save-password requires --user") }
                context.password = try PasswordPrompt.secret("Password: ")
            }
            _ = try context.settings()
            return context
        }
    }

    struct Use: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "use",
            abstract: "Switch to a context.",
            discussion: """
                Example:
                  thalweg context use prod
                """
        )

        @Argument(help: "The context's name. Without one, no context is current.")
        var name: String?

        func run() throws {
            try ContextCommand.change { file in
                file.current = self.name
                guard let name else { return "no context is current" }
                return "commands now go to \(try file.context(name).url ?? ServerAddress.standard)"
            }
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a context. Its token stays valid.",
            discussion: """
                Example:
                  thalweg context delete prod
                """
        )

        @Argument(help: "The context's name.")
        var name: String

        func run() throws {
            try ContextCommand.change { file in
                _ = try file.context(self.name)
                file.contexts[self.name] = nil
                if file.current == self.name { file.current = nil }
                return "deleted context \(self.name)"
            }
        }
    }
}
