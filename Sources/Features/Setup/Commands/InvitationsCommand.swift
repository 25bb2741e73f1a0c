import CommandLineClient
import CommandParsing
import JSON

struct InvitationsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "invitations",
        abstract: "List and withdraw the tokens with which machines can join.",
        discussion: "Example:\n  thalweg cluster invitations withdraw --all",
        subcommands: [List.self, Withdraw.self],
        defaultSubcommand: List.self
    )

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the invitations that are still valid.",
            discussion: "Example:\n  thalweg cluster invitations list"
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform(watch) { session in
                let answer = try await session.invitations(.get)
                var table = Table([.key("KEY"), .text("INVITED BY"), .text("NODES LEFT"), .time("EXPIRES")])
                for item in answer.items(as: ListedInvitation.self) {
                    table.append([
                        item.invitationKey, item.invitedBy, String(item.nodesLeft),
                        TerminalText.timestamp(item.expiresAt),
                    ])
                }
                try session.show(answer) {
                    table.rows.isEmpty ? ["no invitations"] : table.lines(fitting: session.terminal.width)
                }
            }
        }
    }

    struct Withdraw: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "withdraw",
            abstract: "Make the tokens of invitations worthless. Nodes that have joined stay.",
            discussion: "Example:\n  thalweg cluster invitations withdraw 17"
        )

        @Argument(help: ArgumentHelp("The invitations' keys.", valueName: "key"), transform: KeyArgument.argument)
        var keys: [KeyArgument] = []

        @Flag(help: "Withdraw all that are still valid.")
        var all = false

        @OptionGroup var common: CommonOptions

        func validate() throws {
            if all != keys.isEmpty { throw ValidationError("Give either the keys of invitations, or --all.") }
        }

        func run() async throws {
            try await common.perform { session in
                let listed = all ? try await session.invitations(.get).items(as: ListedInvitation.self) : []
                let wanted = keys.map(\.text) + listed.map(\.invitationKey)
                for key in wanted { _ = try await session.invitations(.delete, "/" + key) }
                var fields = JSONFields()
                fields["withdrawn"] = .array(wanted.map { .string($0) })
                try session.show(fields.value) {
                    wanted.isEmpty ? ["no invitations"] : wanted.map { "invitation \($0) is withdrawn" }
                }
            }
        }
    }
}

extension Session {
    fileprivate func invitations(_ method: APIRequest.Method, _ rest: String = "") async throws -> JSONValue {
        try await connection.send(
            request(method, path: "/cluster/invitations" + rest, nil, about: "the invitation")
        )
    }
}
