import CommandLineClient
import CommandParsing
import Foundation
import Node
import System

struct ClusterResetStateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reset-state",
        abstract: "Replace the damaged state of a stopped node with a copy from the leader.",
        discussion: """
            Use this when a node exits because its state is damaged or differs from the leader's. Its Raft log must be \
            intact and is kept, so the node remains a voter with the same id. The old state is deleted at the node's \
            next start: copy the data folder first if you want to investigate.

            This node must be stopped, and the others must be running. The command connects to them with this node's \
            identity and address.

            Example:
              thalweg cluster reset-state --data /var/lib/thalweg/data
            """
    )

    @Option(help: ArgumentHelp("The node's data folder.", valueName: "folder"), completion: .directory)
    var data = "./thalweg-data"

    @Option(
        help: ArgumentHelp("The addresses of the other nodes, if they have changed.", valueName: "id=host:port,...")
    )
    var members: String?

    @Option(help: ArgumentHelp("How long to wait for a leader to send its state.", valueName: "seconds"))
    var timeout = 60

    func validate() throws {
        try Self.require("--timeout", timeout, in: 1...86_400)
    }

    func run() async throws {
        var logger = ServerProduct.current.logger
        logger.logLevel = .warning
        let others = try usage { try members.map { try ClusterSettings.members($0) } }
        let results: [StateReset.Result]
        do {
            results = try await StateReset.run(
                dataFolder: data,
                with: ServerProduct.current.installation(),
                members: others,
                timeout: .seconds(timeout),
                logger: logger
            )
        } catch {
            FileHandle.standardError.write(Data("Error: \(error)\n".utf8))
            throw ExitCode(2)
        }
        for result in results {
            print(
                "group \(result.group): the state of node \(result.leader), up to entry \(result.index) "
                    + "(\(result.byteCount) bytes)"
            )
        }
        print("the state is replaced; start the node with: thalweg serve --data \(data)")
    }
}
