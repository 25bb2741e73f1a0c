import ArgumentParser
import CommandLineClient

/// `cluster choose-state`.
struct ClusterChooseStateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "choose-state",
        abstract: "Say whose state is right, where the members cannot settle it themselves.",
        discussion: """
            Members compare their states all the time; who is in the minority gets another member's state by itself. \
            Where no state has a majority, as with two voters that differ, commands are refused until you choose. The \
            others then take over the state of the node you name; what only they had is gone. Everything that was \
            written is still in the log of every node: keep a copy of the data folders first.

            "thalweg cluster status" says whether there is anything to choose; if not, the command changes nothing. \
            "thalweg cluster compare" lists the rows that differ.

            Example:
              thalweg cluster choose-state 1 --server http://10.0.0.1:8080

            With --json one JSON document is printed.
            """
    )

    @Argument(help: ArgumentHelp("Whose state is right.", valueName: "node"), transform: NodeArgument.argument)
    var node: NodeArgument

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            _ = try await session.withProgress({ "choosing the state of node \(node)" }) {
                try await session.connection.send(.chooseState(of: node))
            }
            try session.confirm(node, "chosen", "the state of node \(node) counts; the others take it over now")
        }
    }
}
