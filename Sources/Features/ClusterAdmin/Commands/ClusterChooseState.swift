import CommandLineClient
import CommandParsing

struct ClusterChooseStateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "choose-state",
        abstract: "Choose the authoritative state when replicas diverge without a majority.",
        discussion: """
            Members continuously compare their state, and a member in the minority is repaired automatically. If no \
            state has a majority, for example with two voters that differ, commands are rejected until you choose one. \
            The other members then copy the state of the node that you name, and lose whatever only they had. Every \
            write is still in each node's log, so copy the data folders first.

            "thalweg cluster status" shows whether a choice is needed; if not, this command changes nothing. "thalweg \
            cluster compare" lists the rows that differ.

            Example:
              thalweg cluster choose-state 1 --server http://10.0.0.1:8080

            With --json one JSON document is printed.
            """
    )

    @Argument(help: ArgumentHelp("The node whose state to keep.", valueName: "node"), transform: NodeArgument.argument)
    var node: NodeArgument

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            _ = try await session.withProgress({ "choosing the state of node \(node)" }) {
                try await session.connection.send(.chooseState(of: node))
            }
            try session.confirm(node, "chosen", "the state of node \(node) was chosen; the other nodes now copy it")
        }
    }
}
