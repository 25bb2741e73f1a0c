import ArgumentParser
import CommandLineClient
import Drills
import FeatureKit
import InstalledFeatures
import NIOCore
import NIOPosix

/// The one binary: server and client.
struct Thalweg: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "thalweg",
        abstract: "A clustered engine for business processes and jobs.",
        version: ThalwegVersion.current,
        // The parser looks at every command that it is given, which would take a sixth of a server's start.
        subcommands: isServing ? [ServeCommand.self] : [],
        groupedSubcommands: isServing ? [] : groups
    )

    static var isServing: Bool { CommandLine.arguments.dropFirst().first == "serve" }

    private static var groups: [CommandGroup] {
        let own: Subcommands = [
            .data: [BackupCommand.self, RestoreCommand.self, RecoverCommand.self],
            .cluster: [ServeCommand.self, ClusterCommand.self, LogCommand.self],
        ]
        let tools: Subcommands = [.cluster: DrillCommands.subcommands, .security: [ContextCommand.self]]
        let all = [own] + installedFeatures.map(\.commands) + [tools]
        return HelpGroup.allCases.map { group in
            CommandGroup(name: group.rawValue, subcommands: all.flatMap { $0[group] ?? [] })
        }
    }

}

if Thalweg.isServing {
    // Handlers run on the event loops themselves: two thread changes less for each request. Nothing in a handler
    // blocks; commands wait on their group's thread, queries on threads of their own. Where the runtime does not
    // allow it, all works as before, a little slower.
    NIOSingletons.unsafeTryInstallSingletonPosixEventLoopGroupAsConcurrencyGlobalExecutor()
}
await ClientCommands.main(Thalweg.self)
