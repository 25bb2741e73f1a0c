import CommandLineClient
import CommandParsing
import JSON

struct AdminCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "admin",
        abstract: "Create the first administrator, or reset a lost password.",
        discussion: """
            Example:
              thalweg admin init ada
            """,
        subcommands: [Init.self, ResetPasswordCommand.self]
    )

    struct Init: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "init",
            abstract: "Create the first administrator; this works once.",
            discussion: """
                \(PasswordPrompt.explanation) It needs the token in the file setup-token of the data folder, \
                unless root or the server's user asks a server that only this machine can reach.

                Example:
                  thalweg admin init ada --setup-token-file /var/lib/thalweg/setup-token
                """
        )

        @Argument(help: "The administrator's user name.")
        var username: String

        @Option(
            help: ArgumentHelp("The setup token file of the node that you connect to.", valueName: "file"),
            completion: .file()
        )
        var setupTokenFile: String?

        @Option(
            help: ArgumentHelp("Wait this long for a server that is starting.", valueName: "duration"),
            transform: DurationArgument.argument
        )
        var wait: DurationArgument?

        @OptionGroup var common: CommonOptions

        func run() async throws {
            let deadline = ContinuousClock.now + (self.wait?.duration ?? .zero)
            try await self.common.perform { session in
                let ready = APIRequest(.get, "ready", root: APIRequest.ownRoot, about: "the server")
                while ContinuousClock.now < deadline, (try? await session.connection.response(to: ready)) == nil {
                    try await Task.sleep(for: .milliseconds(250))
                }
                var body = JSONFields(texts: ["username": self.username])
                let token = try self.setupTokenFile.map { try FileContents.read($0, limit: 1_024) }
                body["password"] = .string(try PasswordPrompt.read(for: self.username))
                var request = APIRequest(.post, "setup", "user", body: body, about: "the first administrator")
                request.credentials = token.map { .bearer(String(decoding: $0.prefix { $0 > 32 }, as: UTF8.self)) }
                try await session.change(request, saying: "\(self.username) is an administrator")
            }
        }
    }
}

struct WhoAmICommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "whoami",
        abstract: "Show the authenticated user, with roles, groups and tenants.",
        discussion: """
            Example:
              THALWEG_TOKEN=$(cat token) thalweg whoami
            """
    )

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { session in
            let me = try await session.connection.send(.ownAccount)
            let lists = ["roles", "groups", "tenants"].map { name in
                let ids = (me.member(name)?.arrayValue ?? []).map { $0.stringValue ?? $0.text("tenantId") }
                return "\(name): \(ids.isEmpty ? "none" : ids.joined(separator: ", "))"
            }
            try session.show(me) { ([me.text("username")] + lists).map { TerminalText.sanitized($0) } }
        }
    }
}

struct UsersCommand: AsyncParsableCommand, EntityFamily {
    static let (noun, collection, idName) = ("user", "users", "username")
    static let format = ListFormat(none: "no users", ["USER": "username", "NAME": "name", "EMAIL": "email"])
    static let configuration = CommandConfiguration(
        commandName: "users",
        abstract: "List, create and delete users, set their passwords, and explain their roles.",
        discussion: """
            Example:
              thalweg users create grace --role developer
            """,
        subcommands: [
            EntityList<Self>.self, ShowCommand<Self>.self, Create.self, Password.self, EntityDelete<Self>.self,
            ExplainUserCommand.self, ForgetUserCommand.self,
        ]
    )

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a user.",
            discussion: """
                \(PasswordPrompt.explanation) With --tenant the user becomes a member of that tenant. "thalweg roles \
                list" shows the roles; worker:TYPE allows the jobs of one type.

                Examples:
                  thalweg users create grace --role developer
                  thalweg users create billing --no-password --role worker:charge-card --tenant shop
                """
        )

        @Argument(help: "The user name.")
        var username: String

        @Option(help: "The full name.")
        var name: String?

        @Option(help: ArgumentHelp("The e-mail address.", valueName: "address"))
        var email: String?

        @Option(help: ArgumentHelp("Give the user this role; repeatable.", valueName: "id"))
        var role: [String] = []

        @Option(help: ArgumentHelp("Put the user into this group; repeatable.", valueName: "id"))
        var group: [String] = []

        @Flag(help: "Create a service account, which logs in with tokens only.")
        var noPassword = false

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let password = self.noPassword ? nil : try PasswordPrompt.read(for: self.username)
                let body = JSONFields(texts: [
                    "username": self.username, "name": self.name, "email": self.email, "password": password,
                ])
                let request = APIRequest(.post, "users", body: body, about: "user \(self.username)")
                try await session.change(request, saying: "created user \(self.username)")
                // Not THALWEG_TENANT: nobody gets a tenant by accident.
                let tenants = self.common.tenant.map { [$0] } ?? []
                for (noun, ids) in [("role", self.role), ("group", self.group), ("tenant", tenants)] {
                    for id in ids {
                        try await session.connection.send(
                            APIRequest(.put, "\(noun)s", id, "users", self.username, about: "\(noun) \(id)")
                        )
                    }
                }
            }
        }
    }

    struct Password: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "password",
            abstract: "Set a user's password, and end the user's sessions.",
            discussion: """
                \(PasswordPrompt.explanation) API tokens stay valid; revoke them with "thalweg tokens revoke".

                Example:
                  thalweg users password grace
                """
        )

        @Argument(help: "The user name.")
        var username: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let about = "user \(self.username)"
                // An update replaces name and address too.
                var known = try await session.connection.send(APIRequest(.get, "authentication", "me", about: about))
                if known.text("username") != self.username {
                    known = try await session.connection.send(APIRequest(.get, "users", self.username, about: about))
                }
                var body = JSONFields(texts: ["password": try PasswordPrompt.read(for: self.username)])
                body["name"] = known.member("name") ?? known.member("displayName")
                body["email"] = known.member("email")
                let request = APIRequest(.put, "users", self.username, body: body, about: about)
                try await session.change(request, saying: "changed the password of \(self.username)")
            }
        }
    }
}

struct TokensCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tokens",
        abstract: "List, create and revoke API tokens.",
        discussion: """
            Example:
              thalweg tokens create --user billing --expires 90d
            """,
        subcommands: [List.self, Create.self, Revoke.self]
    )

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the tokens and browser sessions you may see.",
            discussion: """
                Example:
                  thalweg tokens list
                """
        )

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            var search = SearchRequest(collection: "/tokens", subject: "tokens", sortField: "key", isDescending: true)
            search.root = APIRequest.ownRoot
            let format = ListFormat(
                none: "no tokens",
                ["ID": "tokenId", "USER": "username", "KIND": "kind", "NAME": "name", "EXPIRES": "expiresAt"]
            )
            try await self.common.perform { try await $0.list(search, options: self.list, format: format) }
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a token and print it. It cannot be shown again.",
            discussion: """
                A token has the permissions of its user. To create one for yourself, log in with your password.

                Example:
                  thalweg tokens create --user billing --name 'worker on host 3' --expires 90d
                """
        )

        @Option(help: ArgumentHelp("The token's user. Default: you.", valueName: "name"))
        var user: String?

        @Option(help: "A description.")
        var name: String?

        @Option(
            help: ArgumentHelp("How long it is valid. Default: until it is revoked.", valueName: "duration"),
            transform: DurationArgument.argument
        )
        var expires: DurationArgument?

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let seconds = self.expires.map { $0.milliseconds / 1_000 }
                let body = JSONFields(APITokenRequest(username: self.user, name: self.name, seconds: seconds))
                let request = APIRequest(.post, "tokens", root: APIRequest.ownRoot, body: body, about: "the token")
                let answer = try await session.connection.send(request)
                try session.show(answer) { [TerminalText.sanitized(answer.text("token"))] }
            }
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke",
            abstract: "Revoke a token or end a session, on all nodes.",
            discussion: """
                Example:
                  thalweg tokens revoke 3f9c2a71d04b8e65
                """
        )

        @Argument(help: "Its id, as \"thalweg tokens list\" shows it.")
        var id: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            // Of a whole token only the id is sent: a path ends up in logs.
            let id = String(self.id.split(separator: "_").dropFirst().first ?? self.id[...])
            let request = APIRequest(.delete, "tokens", id, root: APIRequest.ownRoot, about: "token \(id)")
            try await self.common.perform { try await $0.change(request, saying: "revoked token \(id)") }
        }
    }
}
