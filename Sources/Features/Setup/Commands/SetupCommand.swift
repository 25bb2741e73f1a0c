import ClusterAdminFeature
import ClusterCertificates
import CommandLineClient
package import CommandParsing
import Gateway

package enum SetupSubcommands: ClusterAdditions {
    package static var subcommands: [any ParsableCommand.Type] {
        [
            SetupCommand.self, InviteCommand.self, InvitationsCommand.self, RecoveryKitCommand.self,
            ReplaceAuthorityCommand.self, RotateSecretsKeyCommand.self,
        ]
    }
}

struct SetupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "setup",
        abstract: "Make this machine a node of a secured cluster.",
        discussion: """
            Sets up TLS, logins, the keys for secrets and backups, the systemd units and a context. With --admin it \
            founds the cluster, keeping the data of a single server that is already here, and prints a token for two \
            more machines. It asks for the administrator's password, or reads THALWEG_PASSWORD. Repeat the command \
            if it was interrupted.

            Examples:
              thalweg cluster setup --address node1.example.com --admin ada
              thalweg cluster setup --address node2.example.com --join TOKEN
              thalweg cluster setup --address node3.example.com --join TOKEN --replace 3
              thalweg cluster setup --ca /root/ca
              thalweg cluster setup --address node1.example.com --admin ada \\
                --restore /var/backups/thalweg --kit data.recovery-kit --set-aside
            """
    )

    private static let nodePort = 9_301

    @Option(
        help: ArgumentHelp(
            "Where other nodes and clients reach this one. The port for nodes is 9301. A node keeps its address.",
            valueName: "host[:port]"
        )
    )
    var address: String?

    @Option(help: ArgumentHelp("Found the cluster, with this administrator.", valueName: "name"))
    var admin: String?

    @Option(help: ArgumentHelp("Join with this token, or with the one in this file.", valueName: "token-or-file"))
    var join: String?

    @Option(
        help: ArgumentHelp("Adopt a node that was made by hand, with the CA in this folder.", valueName: "folder"),
        completion: .directory
    )
    var ca: String?

    @Option(help: "The port for clients. Default: that of the present server or the other nodes, else 8080.")
    var port: Int?

    @Option(
        help: ArgumentHelp(
            "Use this data folder, and touch no unit. Start the node with 'thalweg serve'.",
            valueName: "folder"
        ),
        completion: .directory
    )
    var data: String?

    @Option(
        help: ArgumentHelp(
            "The folder for the node's keys. Default: the data folder's path with '.keys'.",
            valueName: "folder"
        ),
        completion: .directory
    )
    var keys: String?

    @Option(help: ArgumentHelp("Where to listen for other nodes, if not at --address.", valueName: "host:port"))
    var listen: String?

    @Option(
        help: ArgumentHelp("Another name or address that clients use for this node; repeatable.", valueName: "host")
    )
    var allowHost: [String] = []

    @Option(
        help: ArgumentHelp(
            "The node's site, like 'north'. With --standby, the default is 'standby'.",
            valueName: "name"
        )
    )
    var site: String?

    @Flag(help: "With --join: follow all groups without a vote, as a node of the standby site.")
    var standby = false

    @Option(help: ArgumentHelp("With --join: remove this lost node first; repeatable.", valueName: "node"))
    var replace: [UInt64] = []

    @Option(help: ArgumentHelp("For a new cluster: how many Raft groups store process instances.", valueName: "number"))
    var groups: Int?

    @Option(
        help: ArgumentHelp("With --admin: keep the CA and the keys of this recovery kit.", valueName: "file"),
        completion: .file()
    )
    var kit: String?

    @Option(
        help: ArgumentHelp("With --kit: restore from this folder or s3://BUCKET/PREFIX.", valueName: "backups"),
        completion: .directory
    )
    var restore: String?

    @Option(help: ArgumentHelp("With --restore: the point in time. Default: the latest available.", valueName: "time"))
    var until: String?

    @Flag(help: "With --restore: make a copy to look at, which does nothing outside until 'thalweg hold lift'.")
    var trial = false

    @Flag(help: "With --restore or --join: stop the node that this machine has, and move its data aside.")
    var setAside = false

    @Option(
        help: ArgumentHelp(
            "The CA of nodes that have a --tls-cert of their own. Default: the system's.",
            valueName: "file"
        ),
        completion: .file()
    )
    var caFile: String?

    /// For tests of the renewal.
    @Option(help: .hidden)
    var certificateSeconds = Keyring.standardSeconds

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    @Argument(
        help: ArgumentHelp("After '--': options of 'thalweg serve' for this machine to remember.", valueName: "option")
    )
    var serveOptions: [String] = []

    func validate() throws {
        let rules = [
            (admin == nil || join == nil, "Pass --admin on the first machine and --join on the others, not both."),
            (ca == nil || join == nil && kit == nil, "--ca adopts an existing node, so it excludes --join and --kit."),
            (join != nil || !standby && replace.isEmpty, "--standby and --replace require --join."),
            (admin != nil || kit == nil && groups == nil, "--kit and --groups require --admin."),
            (kit != nil || restore == nil, "--restore requires --kit. Without a kit, run 'thalweg restore' first."),
            (restore != nil || until == nil, "--until requires --restore."),
            (restore != nil || !trial, "--trial requires --restore."),
            (restore != nil || join != nil || !setAside, "--set-aside requires --restore or --join."),
            (!trial || !setAside, "A trial replaces no node, so it excludes --set-aside. Use another machine."),
            (until == nil || restoreTime != nil, "--until takes a time with its zone, like 2027-03-01T13:05:00Z."),
        ]
        if let broken = rules.first(where: { !$0.0 }) { throw ValidationError(broken.1) }
        try Self.require("--port", port ?? 1, in: 1...65_535)
        try Self.require("--certificate-seconds", certificateSeconds, in: 1...Keyring.standardSeconds)
        _ = try (nodeAddress(), listenAddress())
    }

    var restoreTime: Int64? { until.flatMap(UTCTime.seconds).map { $0 * 1_000 } }

    func nodeAddress() throws -> NodeAddress? {
        guard let address else { return nil }
        let forms = [address, "\(address):\(Self.nodePort)", "[\(address)]:\(Self.nodePort)"]
        guard let own = forms.compactMap({ NodeAddress($0) }).first, (try? HostName(own.host)) != nil,
            !["0.0.0.0", "::"].contains(own.host)
        else {
            throw ValidationError(
                "--address takes this machine's name or address, like node1.example.com or 10.0.0.1:9301, not "
                    + "'\(address.prefix(80))'."
            )
        }
        return own
    }

    func listenAddress() throws -> NodeAddress? { try listen.map { try NodeAddress.argument($0, "--listen") } }

    func run() async throws {
        Interrupts.ignoreBrokenPipes()
        do {
            var setup = try Setup(self)
            do { try await setup.run() } catch {
                // They may explain why the node does not start, and a repetition does not find them again.
                if !isJSON { setup.report.printWarnings() }
                throw error
            }
        } catch {
            let failure = error as? ClientFailure ?? .refused("\(error)")
            CommonOptions.report(failure, isJSON: isJSON)
            throw ExitCode(failure.code.rawValue)
        }
    }
}
