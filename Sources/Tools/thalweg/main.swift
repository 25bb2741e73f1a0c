import BundlesFeature
import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import Drills
import FeatureKit
import InstalledFeatures
import Networking
import Node
import System

/// The one binary: server and client.
struct Thalweg: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "thalweg",
        abstract: "A clustered engine for business processes and jobs.",
        version: ThalwegVersion.current,
        // The parser looks at every command that it is given, which would take a third of a short command's time.
        subcommands: named.map { [$0] } ?? [],
        groupedSubcommands: named == nil ? groups : []
    )

    private static let firstArgument = CommandLine.arguments.dropFirst().first
    static var isServing: Bool { firstArgument == "serve" }

    /// The command that the first argument names.
    private static let named: (any ParsableCommand.Type)? =
        isServing ? ServeCommand.self : groups.flatMap(\.subcommands).first { $0.commandName == firstArgument }

    private static var groups: [CommandGroup] {
        let server: Subcommands = [.cluster: [ServeCommand.self]]
        let tools: Subcommands = [
            .cluster: DrillCommands.subcommands, .security: [ContextCommand.self, UnprotectCommand.self],
        ]
        let all = [server] + installedFeatures.map(\.commands) + [tools]
        return HelpGroup.allCases.map { group in
            CommandGroup(name: group.rawValue, subcommands: all.flatMap { $0[group] ?? [] })
        }
    }
}

OwnProgram.register(version: ThalwegVersion.current)
prepareProcessForNetworking()
if !Thalweg.isServing {
    let logger = Logger { LineLogHandler().log($0) }
    ServerProduct.register(
        version: ThalwegVersion.current,
        logger: logger,
        installation: { .installed },
        serveOptions: { ServeCommand.declared },
        checkServeArguments: { try ServeCommand.parse($0).checkValues() },
        nextRelease: { .nextRelease },
        importReport: { try UpgradeReport.ofImport($0) },
        upgradeTopics: { [.processes, .schedules, .connections] }
    )
}
await ClientCommands.main(Thalweg.self)
