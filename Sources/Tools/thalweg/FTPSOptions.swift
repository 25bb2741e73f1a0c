import CommandLineClient
import CommandParsing
import FTPS
import FeatureKit
import Glibc
import HTTPAPI
import Node

struct FTPSOptions: ParsableArguments {
    @Option(
        help: .local(
            "Serve the objects by FTPS on this port. Needs --tls-cert.",
            valueName: "port",
            within: 1...65_535,
            traits: [.leadsFamily, .port, .compared(.presence)]
        )
    )
    var ftpsPort: Int?

    @Option(help: ArgumentHelp("The ports for FTPS data connections.", valueName: "first-last"))
    var ftpsPassivePorts = "30000-30099"

    // Each machine has its own, and FTPS works without it unless there is NAT.
    @Option(
        help: .local(
            "The IPv4 address at which clients reach this node through NAT.",
            valueName: "address",
            traits: [.outsideFamily]
        )
    )
    var ftpsPublicAddress: String?

    @Option(
        help: .local("Close FTPS connections that are idle for this long.", valueName: "seconds", within: 1...86_400)
    )
    var ftpsIdleTimeout = 300

    @Flag(
        help: "Accept FTPS uploads that end without TLS's closing alert. A cut-off file may then pass for a whole one."
    )
    var ftpsAllowMissingCloseNotify = false

    func validate() throws {
        var address = in_addr()
        if let ftpsPublicAddress, inet_pton(AF_INET, ftpsPublicAddress, &address) != 1 {
            throw ValidationError("--ftps-public-address must be an IPv4 address, like 192.0.2.7.")
        }
        _ = try passivePorts()
    }

    private func passivePorts() throws -> ClosedRange<Int> {
        let ends = ftpsPassivePorts.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) ?? 0 }
        guard ends.count == 2, ends[0] >= 1_024, ends[0] <= ends[1], ends[1] <= 65_535 else {
            throw ValidationError("--ftps-passive-ports must be a range between 1024 and 65535, like 30000-30099.")
        }
        return ends[0]...ends[1]
    }

    /// Nil without `--ftps-port`.
    func settings(beside api: HTTPAPIConfiguration) throws -> FTPSSettings? {
        guard let ftpsPort else { return nil }
        guard let tls = api.tls else {
            throw ValidationError("--ftps-port needs a certificate. Add --tls-cert and --tls-key.")
        }
        guard ftpsPort != api.port else { throw ValidationError("--ftps-port and --port must differ.") }
        if let obstacle = PortProbe.obstacle(host: api.host, port: ftpsPort) {
            throw ServeFailure("thalweg cannot listen on --ftps-port \(ftpsPort): \(obstacle)")
        }
        return FTPSSettings(
            host: api.host,
            port: ftpsPort,
            passivePorts: try passivePorts(),
            publicAddress: ftpsPublicAddress,
            tls: tls,
            idleSeconds: ftpsIdleTimeout,
            allowsMissingCloseNotify: ftpsAllowMissingCloseNotify,
            limits: api.limits
        )
    }
}
