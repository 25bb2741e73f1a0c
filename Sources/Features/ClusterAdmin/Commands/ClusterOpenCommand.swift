import ClusterCertificates
import CommandParsing
import Gateway
import Node

struct ClusterOpenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "open",
        abstract: "Turn a single server into the first node of a cluster, with all its data.",
        discussion: """
            Run this on the server's machine, as the user that runs the server. The server may be running: its port \
            stays open, and requests are delayed briefly. Then add two more machines with "thalweg cluster join \
            --voter".

            Example:
              thalweg certs create-ca --out ca --cluster-id "$(thalweg cluster id)"
              thalweg certs create-node --ca ca --node 1 --host 10.0.0.1 --out node1
              thalweg cluster open --certs node1 --address 10.0.0.1:9301
            """
    )

    @OptionGroup var format: FormatOptions

    @Option(help: ArgumentHelp("Where the other nodes will reach this one.", valueName: "host:port"))
    var address: String

    func run() async throws {
        let identity = try format.identity()
        let own = ClusterMember(node: identity.nodeID, address: try NodeAddress.argument(address, "--address"))
        let listen = try format.listenAddress()
        do {
            let settings = try ClusterSettings(
                founder: identity.nodeID,
                clusterID: identity.clusterID.description,
                certificates: try ClusterSettings.absolute(format.certs),
                members: [own],
                listen: listen
            )
            try await ClusterOpening.request(settings, folder: format.data)
        } catch {
            try usage { throw error }
        }
        print(
            "\(format.data) is node \(own.node) of cluster \(identity.clusterID) now; add two more nodes with: "
                + "thalweg cluster join --voter"
        )
    }
}
