import CommandLineClient
import CommandParsing
import JSON

struct ClusterSwitchOverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "switch-over",
        abstract: "Move the cluster to its standby site, without loss.",
        discussion: """
            The standby nodes get the votes of all groups, and the other nodes become the standby. Both sites must be \
            running, and all nodes keep serving clients. The command waits until the standby has caught up, and \
            until the new site has the content of all objects. If it was interrupted, repeat it, or name the old site \
            to go back. If the main site is lost, use "thalweg take-over".

            Example:
              thalweg cluster switch-over --to south
            """
    )

    @Option(
        name: .customLong("to"),
        help: ArgumentHelp("The standby nodes' --site, or 'main' if they have none; repeatable.", valueName: "site")
    )
    var sites: [String]

    @OptionGroup var common: CommonOptions

    func run() async throws {
        let (body, names) = (SwitchOverRequest(sites: sites), sites.joined(separator: " and "))
        try await common.perform { session in
            try await session.pursue(.changePlacement("switch-over", body), "switching over to \(names)")
            try session.show(JSONValue(body)) { ["The cluster runs at \(names) now. The other nodes are its standby."] }
        }
    }
}
