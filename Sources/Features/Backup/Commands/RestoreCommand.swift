import Basics
import ClusterAdminFeature
import ClusterCertificates
import CommandLineClient
import CommandParsing
import FeatureKit
import Foundation
import Gateway
import HTTPAPI
import Node
import System

/// What `restore` and `recover` make: a single server, or the first node of a new cluster.
struct FounderOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The data folder to create; it must be new or empty.", valueName: "folder"),
        completion: .directory
    )
    var data: String

    @Option(
        help: ArgumentHelp("For a cluster: this node's certificates, from a new CA.", valueName: "folder"),
        completion: .directory
    )
    var certs: String?

    @Option(
        help: ArgumentHelp("Create that CA here, and a certificate for node 1 in --certs.", valueName: "folder"),
        completion: .directory
    )
    var newCa: String?

    @Option(help: ArgumentHelp("For a cluster: where the other nodes reach this one.", valueName: "host:port"))
    var address: String?

    @Option(help: ArgumentHelp("Where to listen for other nodes, if not at --address.", valueName: "host:port"))
    var listen: String?

    func validate() throws {
        guard (certs != nil && address != nil) || [certs, address, newCa, listen].allSatisfy({ $0 == nil }) else {
            throw ValidationError("Pass both --certs and --address for a cluster, or neither for a single server.")
        }
    }

    /// Nil for a single server. Certificates that an earlier attempt has made are used again.
    func settings() throws -> ClusterSettings? {
        guard let certs, let address else { return nil }
        let own = try NodeAddress.argument(address, "--address")
        if let newCa, access("\(certs)/\(CertificateFolder.certificateName)", F_OK) != 0 {
            guard access("\(newCa)/\(CertificateFolder.authorityName)", F_OK) != 0 else {
                throw ClientFailure.refused(
                    "'\(newCa)' already contains a CA; give --new-ca a new folder"
                )
            }
            let hosts = [try HostName(own.host)]
            let now = UTCTime.now()
            _ = try ClusterAuthority.create(in: newCa, clusterID: .random(), validity: Validity(now: now, days: 3_650))
            let year = try Validity(now: now, days: 365)
            _ = try ClusterAuthority.createNode(1, hosts: hosts, authorityFolder: newCa, in: certs, validity: year)
        }
        let identity = try CertificateFolder.read(certs)
        return try ClusterSettings(
            founder: identity.nodeID,
            clusterID: identity.clusterID.description,
            certificates: try ClusterSettings.absolute(certs),
            members: [ClusterMember(node: identity.nodeID, address: own)],
            listen: try listen.map { try NodeAddress.argument($0, "--listen") }
        )
    }
}

struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restore a backup into a new server or cluster.",
        discussion: """
            For a cluster, restore on one machine, start it, and add the others with "thalweg cluster join --voter". \
            The cluster gets a new id, and never reuses keys that the old one issued.

            Examples:
              thalweg restore --from /backup/thalweg --data data
              thalweg restore --from /backup/thalweg --data copy --trial \\
                --until 2027-03-01T14:05:00+01:00
              thalweg restore --from /backup/thalweg --data data \\
                --new-ca ca --certs node1 --address 10.0.0.1:9301
              thalweg restore --from s3://backups/thalweg --data data \\
                --backup-key-file backup.key
            """
    )

    @Option(
        help: ArgumentHelp("One backup, or a folder or s3://BUCKET/PREFIX to choose from.", valueName: "folder"),
        completion: .directory
    )
    var from: String

    @Option(
        help: ArgumentHelp("The point in time to restore. Default: the latest available.", valueName: "time"),
        transform: { text in
            guard let time = DateTime.milliseconds(text), time > 0 else {
                throw ValidationError("Give a time with its zone, like 2027-03-01T13:05:00Z.")
            }
            return time
        }
    )
    var until: Int64?

    @Flag(help: "Restore an encrypted backup even if some objects are missing or damaged.")
    var allowLostObjects = false

    @Flag(help: "Make a copy to look at: it runs no schedules, jobs or webhooks until 'thalweg hold lift'.")
    var trial = false

    @OptionGroup var key: KeyOptions
    @OptionGroup var founder: FounderOptions
    @OptionGroup var report: ReportOptions

    func run() async throws {
        try await report.output.perform { output in
            try Restore.checkPlace(of: founder.data, outside: from)
            let settings = try founder.settings()
            try output.restored(
                Restore.run(
                    from: from,
                    keys: key.keys(),
                    plain: key.plain(),
                    allowsLostObjects: allowLostObjects,
                    isTrial: trial,
                    until: until,
                    into: founder.data,
                    as: settings,
                    with: ServerProduct.current.installation(),
                    optionRoles: ServerProduct.current.serveOptions().roles,
                    progress: output.progress
                ),
                authority: founder.newCa
            )
        }
    }
}

struct RecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Create a new cluster from the surviving nodes after losing a majority.",
        discussion: """
            Use this when most voters are permanently lost and no standby site can take over. Stop one surviving \
            node, leave the others running, and run this on the stopped one. It shows each survivor's progress and \
            what may be lost, asks for confirmation, and copies each group from its most up-to-date survivor. It \
            refuses to run while a majority responds. The old data folder stays usable.

            Example:
              thalweg recover --from data.old --data data \\
                --new-ca ca --certs node1 --address 10.0.0.3:9301
            """
    )

    @Option(help: ArgumentHelp("The data folder of the stopped survivor.", valueName: "folder"), completion: .directory)
    var from: String

    @OptionGroup var founder: FounderOptions

    @Option(help: ArgumentHelp("Skip the prompt by giving the old cluster's id.", valueName: "id"))
    var confirm: String?

    @Option(help: ArgumentHelp("How long to look for the other nodes.", valueName: "seconds"))
    var wait = 10

    @OptionGroup var report: ReportOptions

    func validate() throws {
        try Self.require("--wait", wait, in: 1...3_600)
    }

    func run() async throws {
        var logger = ServerProduct.current.logger
        // Else the survivor repeats all its alarms in the middle of the plan.
        logger.logLevel = .critical
        let survivor = NodeConfiguration(
            installation: ServerProduct.current.installation(),
            dataFolder: from,
            // The server's own retention is not known here, so nothing may expire.
            historyRetention: .seconds(100 * 365 * 86_400),
            host: "",
            version: ServerProduct.current.version,
            onFailure: { [logger] reason in
                logger.critical("this survivor cannot run; use another", metadata: ["reason": "\(reason)"])
                _exit(70)
            }
        )
        try await report.output.perform { [confirm] output in
            try Restore.checkPlace(of: founder.data, outside: nil)
            var recovery = Recovery(from: survivor, into: founder.data, progress: output.progress)
            recovery.patience = .seconds(wait)
            recovery.optionRoles = ServerProduct.current.serveOptions().roles
            recovery.founder = try founder.settings()
            let result = try await recovery.run(logger: logger) { try output.confirmRecovery($0, answer: confirm) }
            try output.recovered(result, authority: founder.newCa)
        }
    }
}
