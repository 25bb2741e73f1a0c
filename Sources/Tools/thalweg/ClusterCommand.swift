import ArgumentParser
import ClusterAdminCommands
import ClusterCertificates
import CommandLineClient
import Foundation
import Gateway
import Node

/// `cluster`: makes a cluster, changes its members, looks at it.
struct ClusterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Make a cluster of several machines, look at it, and change its members.",
        discussion: """
            A cluster begins with "certs" (who may take part) and "cluster init" on every founder, then "serve"; or \
            with "cluster open" on a single server. More nodes come with "cluster join". "cluster local" runs a whole \
            cluster on this machine.
            """,
        subcommands: clusterSubcommands + [
            ClusterInitCommand.self, ClusterOpenCommand.self, ClusterJoinCommand.self, ClusterReplaceCommand.self,
            ClusterLocalCommand.self, ClusterResetStateCommand.self,
        ]
    )
}

/// Runs `body`, whose errors say what is wrong with the arguments and the files they name: exit code 2, and no usage
/// text behind them, for the command was written as it should be.
func usage<Result>(_ body: () throws -> Result) throws -> Result {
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
            "Where to listen for other nodes, if not at the address they reach this one at.",
            valueName: "host:port"
        )
    )
    var listen: String?

    /// Who the node is, by its certificate.
    func identity() throws -> NodeCertificateIdentity {
        try usage { try CertificateFolder.read(certs) }
    }

    func listenAddress() throws -> NodeAddress? { try listen.map { try FormatOptions.address($0, "--listen") } }

    static func address(_ text: String, _ option: String) throws -> NodeAddress {
        guard let address = NodeAddress(text) else {
            throw ValidationError("Expected an address like 10.0.0.1:9301 for \(option), but got '\(text.prefix(80))'.")
        }
        return address
    }
}

/// `cluster init`: formats a founder's data folder.
struct ClusterInitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Format the data folder of a founder of a new cluster.",
        discussion: """
            Run it once on every founder, with the same --members and --groups everywhere; which of them this node is, \
            its certificate says. Then start all of them with "thalweg serve". Never repeat it for a node whose disk \
            was lost: such a node comes back with "cluster join" under a new id.

            Example, on the first of three machines:
              thalweg cluster init --data /var/lib/thalweg --certs /etc/thalweg/certs \\
                --members 1=10.0.0.1:9301,2=10.0.0.2:9301,3=10.0.0.3:9301
            """
    )

    @OptionGroup var format: FormatOptions

    @Option(
        help: ArgumentHelp(
            "All founders: node id and the address the others reach it at.",
            valueName: "id=host:port,..."
        )
    )
    var members: String

    @Option(
        help: ArgumentHelp(
            "How many groups keep the process instances. Several can do more at once, but not everything yet: see "
                + "docs/internals/groups.md.",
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
            try ClusterSettings.initialize(folder: format.data, settings: settings)
            return settings
        }
        for warning in settings.warnings { FileHandle.standardError.write(Data("Warning: \(warning)\n".utf8)) }
        print(
            "node \(settings.nodeID) of cluster \(settings.clusterID) is ready in \(format.data); start it with: "
                + "thalweg serve --data \(format.data)"
        )
    }
}

/// `cluster join`: formats the data folder of a node for a running cluster.
struct ClusterJoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Add this machine to a running cluster.",
        discussion: """
            Formats the data folder and asks the cluster to take the node as a learner, which receives everything and \
            has no vote. Then start it with "thalweg serve"; when it has caught up, "thalweg cluster promote" gives it \
            its vote. With --voter the node asks for it by itself. With --promote this command stays and does so, \
            while you start the node elsewhere.

            Example, on the new machine:
              thalweg cluster join --data /var/lib/thalweg --certs /etc/thalweg/certs \\
                --address 10.0.0.4:9301 --server http://10.0.0.1:8080
            """
    )

    @OptionGroup var options: JoinOptions

    @Flag(help: "Wait until the node runs and has caught up, then give it its vote.")
    var promote = false

    @Flag(help: "Let the node ask for its vote by itself, once it has caught up.")
    var voter = false

    @Flag(help: "For a standby site: receive everything and never vote. Needs a cluster with one group of instances.")
    var standby = false

    func validate() throws {
        guard [promote, voter, standby].count(where: { $0 }) <= 1 else {
            throw ValidationError("Expected one of --promote, --voter and --standby, but got several.")
        }
    }

    func run() async throws { try await options.join(waitsToPromote: promote, asVoter: voter, asStandby: standby) }
}

/// `cluster replace`: removes lost members and joins in their place.
struct ClusterReplaceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace",
        abstract: "Put this machine in the place of a node that is lost for good.",
        discussion: """
            Removes the lost nodes, formats the data folder and joins. Once it is started and has caught up, the \
            node gets its vote by itself. It needs a certificate with a new node id. For a lost site, name all its \
            nodes, on each of the new machines. Repeat the command if it was interrupted.

            Example, on the new machine:
              thalweg cluster replace 3 --data /var/lib/thalweg --certs /etc/thalweg/certs \\
                --address 10.0.0.3:9301 --server http://10.0.0.1:8080
            """
    )

    @Argument(help: ArgumentHelp("The ids of the lost nodes.", valueName: "node"))
    var lost: [Int]

    @OptionGroup var options: JoinOptions

    @Flag(help: "Stay without a vote, as in a standby site.")
    var learner = false

    func run() async throws { try await options.join(asVoter: !learner, replacing: lost) }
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
        let own = try FormatOptions.address(address, "--address")
        let listen = try format.listenAddress()
        try usage { try ClusterSettings.checkUnused(format.data) }
        var wish = ClusterJoin(
            node: identity.nodeID,
            clusterID: identity.clusterID.description,
            address: own.description,
            promotionTimeout: waitsToPromote ? .seconds(3_600) : nil
        )
        guard !lost.contains(Int(clamping: identity.nodeID)) else {
            throw ValidationError("Expected a certificate with a new node id, but got that of node \(identity.nodeID).")
        }
        (wish.promotesItself, wish.isStandby, wish.replaces) = (asVoter, asStandby, lost)
        try await common.join(wish, dataFolder: format.data) { members, groups in
            let settings = try ClusterSettings(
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
            try ClusterSettings.initialize(folder: format.data, settings: settings)
            if asVoter { try SelfPromotion.request(folder: format.data) }
        }
    }
}
