import ClusterCertificates
import CommandLineClient
package import CommandParsing
import Foundation
import Gateway
import Node

/// Subcommands of `cluster` that belong to a feature which imports this one.
package protocol ClusterAdditions: Sendable {
    static var subcommands: [any ParsableCommand.Type] { get }
}

struct ClusterCommand<Additions: ClusterAdditions>: ParsableCommand {
    static var configuration: CommandConfiguration { clusterConfiguration(adding: Additions.subcommands) }
}

private func clusterConfiguration(adding added: [any ParsableCommand.Type]) -> CommandConfiguration {
    CommandConfiguration(
        commandName: "cluster",
        abstract: "Create and inspect a cluster, and change its members.",
        discussion: """
            To create a cluster, run "cluster setup" on each machine. To manage its certificates yourself, use \
            "thalweg certs" with "cluster init", "cluster open" and "cluster join". "cluster local" runs a whole \
            cluster on this machine.

            Examples:
              thalweg cluster local
              thalweg cluster status --server http://10.0.0.1:8080
            """,
        subcommands: added + [
            ClusterStatusCommand.self, ClusterMembersCommand.self, ClusterIDCommand.self, ClusterAddCommand.self,
            ClusterPromoteCommand.self, ClusterRemoveCommand.self, ClusterTransferLeaderCommand.self,
            ClusterGroupsCommand.self, ClusterPlanCommand.self, ClusterPauseMovesCommand.self,
            ClusterResumeMovesCommand.self, ClusterCompareCommand.self, ClusterChooseStateCommand.self,
            ClusterInitCommand.self, ClusterOpenCommand.self, ClusterJoinCommand.self, ClusterReplaceCommand.self,
            ClusterLocalCommand.self, ClusterResetStateCommand.self, ClusterSwitchOverCommand.self,
            ClusterConfirmTimeCommand.self,
            ClusterSetAddressCommand.self, ClusterCanStopCommand.self, ClusterRestartCommand.self,
            ClusterUpgradeCommand.self,
        ]
    )
}

/// Runs `body`, whose errors are about the arguments and the files that they name. They give exit code 2 without a
/// usage text, since the command's syntax was right.
package func usage<Result>(_ body: () throws -> Result) throws -> Result {
    do {
        return try body()
    } catch {
        FileHandle.standardError.write(Data("Error: \(error)\n".utf8))
        throw ExitCode(2)
    }
}

/// What `init` and `join` have in common: the folder, the certificates, the address to listen on.
struct FormatOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The node's data folder.", valueName: "folder"), completion: .directory)
    var data = "./thalweg-data"

    @Option(
        help: ArgumentHelp("The node's certificate folder (see: thalweg certs).", valueName: "folder"),
        completion: .directory
    )
    var certs: String

    @Option(
        help: ArgumentHelp(
            "The address to listen on for other nodes, if it differs from the advertised one.",
            valueName: "host:port"
        )
    )
    var listen: String?

    /// The node's identity, from its certificate.
    func identity() throws -> NodeCertificateIdentity {
        try usage { try CertificateFolder.read(certs) }
    }

    func listenAddress() throws -> NodeAddress? { try listen.map { try NodeAddress.argument($0, "--listen") } }

}

struct ClusterInitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Initialise the data folder of an initial member of a new cluster.",
        discussion: """
            Run this once on every initial member, with the same options. The node's certificate \
            determines which member it is. Then start all nodes with "thalweg serve". Never repeat it for a node whose \
            disk was lost: add that node again with "cluster join" and a new id.

            Example, on the first of three machines:
              thalweg cluster init --data /var/lib/thalweg --certs /etc/thalweg/certs \\
                --members 1=10.0.0.1:9301,2=10.0.0.2:9301,3=10.0.0.3:9301
            """
    )

    @OptionGroup var format: FormatOptions

    @Option(help: ArgumentHelp("All initial members: node id and advertised address.", valueName: "id=host:port,..."))
    var members: String

    @Option(
        help: ArgumentHelp(
            "How many Raft groups store process instances. More groups add throughput, but have limits: see "
                + "docs/guides/scaling.md.",
            valueName: "number"
        )
    )
    var groups = 1

    func run() throws {
        let identity = try format.identity()
        let listen = try format.listenAddress()
        let settings = try usage {
            let settings = try ClusterSettings(
                founder: identity.nodeID,
                clusterID: identity.clusterID.description,
                certificates: try ClusterSettings.absolute(format.certs),
                members: try ClusterSettings.members(members),
                listen: listen,
                groups: groups
            )
            let level = ServerProduct.current.folderLevel
            try ClusterSettings.initialize(folder: format.data, settings: settings, level: level)
            return settings
        }
        var warnings = settings.warnings
        // Five replicas by default would take away the capacity that groups are asked for.
        if groups > 1, settings.members.count >= 5 {
            warnings.append(
                "each group will keep 3 replicas, so the loss of 2 of the \(settings.members.count) nodes can stop "
                    + "some; once all nodes run, use: thalweg cluster groups balance --replicas 5"
            )
        }
        for warning in warnings { FileHandle.standardError.write(Data("Warning: \(warning)\n".utf8)) }
        print(
            "node \(settings.nodeID) of cluster \(settings.clusterID) is ready in \(format.data); start it with: "
                + "thalweg serve --data \(format.data)"
        )
    }
}

struct ClusterJoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Add this machine to a running cluster.",
        discussion: """
            Initialises the data folder and adds the node as a learner (a non-voting member). Then start it with \
            "thalweg serve", and once it has caught up, make it a voter with "thalweg cluster promote". With --voter, \
            the node promotes itself. With --promote, this command waits and promotes it, while you start the node in \
            another terminal.

            Example, on the new machine:
              thalweg cluster join --data /var/lib/thalweg --certs /etc/thalweg/certs \\
                --address 10.0.0.4:9301 --server http://10.0.0.1:8080
            """
    )

    @OptionGroup var options: JoinOptions

    @Flag(help: "Wait until the node is running and has caught up, then promote it.")
    var promote = false

    @Flag(help: "Let the node promote itself to voter once it has caught up.")
    var voter = false

    @Flag(help: "Join the standby site, which follows all groups without a vote.")
    var standby = false

    func validate() throws {
        guard [promote, voter, standby].count(where: { $0 }) <= 1 else {
            throw ValidationError("Pass only one of --promote, --voter and --standby.")
        }
    }

    func run() async throws { try await options.join(waitsToPromote: promote, asVoter: voter, asStandby: standby) }
}

struct ClusterReplaceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace",
        abstract: "Replace a permanently lost node with this machine.",
        discussion: """
            Removes the lost nodes, initialises the data folder and joins the cluster. Once started and caught up, the \
            node promotes itself to voter. It needs a certificate with a new node id. For a lost site, name all its \
            nodes on each new machine. Repeat the command if it was interrupted.

            Example, on the new machine:
              thalweg cluster replace 3 --data /var/lib/thalweg --certs /etc/thalweg/certs \\
                --address 10.0.0.3:9301 --server http://10.0.0.1:8080
            """
    )

    @Argument(help: ArgumentHelp("The ids of the lost nodes.", valueName: "node"))
    var lost: [Int]

    @OptionGroup var options: JoinOptions

    @Flag(help: "Remain a learner in the groups that every member holds.")
    var learner = false

    @Flag(help: "Join the standby site, which follows all groups without a vote.")
    var standby = false

    func run() async throws {
        try await options.join(asVoter: !learner && !standby, asStandby: standby, replacing: lost)
    }
}

/// What `join` and `replace` have in common.
struct JoinOptions: ParsableArguments {
    @OptionGroup var format: FormatOptions

    @Option(help: ArgumentHelp("Where the other nodes reach this one.", valueName: "host:port"))
    var address: String

    @OptionGroup var common: CommonOptions

    func join(
        waitsToPromote: Bool = false,
        asVoter: Bool,
        asStandby: Bool = false,
        replacing lost: [Int] = []
    ) async throws {
        let identity = try format.identity()
        let own = try NodeAddress.argument(address, "--address")
        let listen = try format.listenAddress()
        try usage { try ClusterSettings.checkUnused(format.data) }
        var request = ClusterJoin(
            node: identity.nodeID,
            clusterID: identity.clusterID.description,
            address: own.description,
            promotionTimeout: waitsToPromote ? .seconds(3_600) : nil
        )
        guard !lost.contains(Int(clamping: identity.nodeID)) else {
            throw ValidationError(
                "This certificate is for the lost node \(identity.nodeID). Create one with a new node id."
            )
        }
        (request.promotesItself, request.isStandby, request.replaces) = (asVoter, asStandby, lost)
        try await common.join(request, dataFolder: format.data) { members, groups, epoch in
            var settings = try ClusterSettings(
                joiner: identity.nodeID,
                clusterID: identity.clusterID.description,
                certificates: try ClusterSettings.absolute(format.certs),
                address: own,
                members: members.compactMap { node, text in
                    NodeAddress(text).map { ClusterMember(node: node, address: $0) }
                },
                listen: listen,
                groups: groups
            )
            settings.epoch = epoch
            try ClusterSettings.initialize(folder: format.data, settings: settings)
            if asVoter { try SelfPromotion.request(folder: format.data) }
        }
    }
}
