import ClusterCertificates
import CommandLineClient
import CommandParsing

/// `certs`: the certificates by which the nodes of a cluster know each other. Works on files; asks no server.
struct CertificatesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certs",
        abstract: "Create, renew and inspect the certificates of a cluster's nodes.",
        discussion: """
            Nodes authenticate each other with mutual TLS. Each certificate is signed by the cluster's own certificate \
            authority (CA), and names the cluster and the node. Keep the CA's folder (ca.pem, ca.key) on a safe \
            machine, not on a node. Each node gets its own folder (node.pem, node.key, ca.pem), and needs a renewal \
            once a year.

            Examples:
              thalweg certs create-ca --out ca
              thalweg certs create-node --ca ca --node 1 --host 10.0.0.1 --out node1
              thalweg certs create-node --ca ca --node 2 --host 10.0.0.2 --out node2
              thalweg certs create-node --ca ca --node 3 --host 10.0.0.3 --out node3
              thalweg certs renew --ca ca --certs node1
            """,
        subcommands: [
            CreateAuthorityCommand.self, CreateNodeCommand.self, RenewCommand.self, ShowCertificatesCommand.self,
        ]
    )

    /// Runs `body` and turns a failure into a message on standard error and an exit code.
    static func perform(isJSON: Bool = false, _ body: () throws -> Void) throws {
        Interrupts.ignoreBrokenPipes()
        let failure: ClientFailure
        do {
            return try body()
        } catch let error as CertificateError {
            failure = error.kind == .input ? .usage(error.description) : .refused(error.description)
        } catch let error as ClientFailure {
            failure = error
        }
        CommonOptions.report(failure, isJSON: isJSON)
        throw ExitCode(failure.code.rawValue)
    }
}

/// How long a new certificate is valid.
struct ValidityOptions: ParsableArguments {
    @Option(help: "Validity in days. Default: 3650 for the CA, 365 for a node.")
    var days: Int64?

    @Option(name: .customLong("not-after"), parsing: .unconditional, help: .hidden)
    var notAfter: Int64?

    func validate() throws {
        guard (-3_153_600_000...3_153_600_000).contains(self.notAfter ?? 0) else {
            throw ValidationError("The validity must be at most a hundred years, not \(self.notAfter ?? 0) seconds.")
        }
    }

    func validity(now: Int64, defaultDays: Int64) throws(CertificateError) -> Validity {
        if let notAfter = self.notAfter { return Validity(now: now, seconds: notAfter) }
        return try Validity(now: now, days: self.days ?? defaultDays)
    }
}

struct CreateAuthorityCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create-ca",
        abstract: "Create the certificate authority (CA) of a new cluster.",
        discussion: """
            Writes ca.pem and ca.key. Anyone with ca.key can add a node to the cluster, so keep it off the nodes. Keep \
            a backup: without it, no certificate can be renewed.

            Example:
              thalweg certs create-ca --out ca
            """
    )

    @Option(help: ArgumentHelp("The folder to write to.", valueName: "folder"), completion: .directory)
    var out: String

    @Option(help: ArgumentHelp("The cluster's id, 16 hexadecimal digits. Default: random.", valueName: "id"))
    var clusterID: String?

    @OptionGroup var validity: ValidityOptions

    @Flag(help: "Overwrite an existing CA. The old files are kept as ca.pem.old and ca.key.old.")
    var force = false

    func run() async throws {
        try CertificatesCommand.perform {
            let issued = try ClusterAuthority.create(
                in: self.out,
                clusterID: try self.clusterID.map { text throws(CertificateError) in try ClusterIdentifier(text) }
                    ?? .random(),
                validity: try self.validity.validity(now: UTCTime.now(), defaultDays: 3_650),
                isForced: self.force
            )
            try Console.line(
                "Created the CA of cluster \(issued.subject.clusterID) in \(self.out), valid until "
                    + "\(UTCTime.text(issued.validity.notAfter)). Keep ca.key safe and off the nodes."
            )
        }
    }
}

struct CreateNodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create-node",
        abstract: "Create the key and certificate of a node.",
        discussion: """
            Writes node.pem, node.key and a copy of ca.pem. Copy these to the node's machine over a secure channel. \
            List every host name and address at which other nodes may reach it.

            Example:
              thalweg certs create-node --ca ca --node 1 --host db1.example.com --host 10.0.0.1 --out node1
            """
    )

    @Option(help: ArgumentHelp("The CA's folder.", valueName: "folder"), completion: .directory)
    var ca: String

    @Option(help: ArgumentHelp("The node's id, 1 or more. Ids are never reused in a cluster.", valueName: "n"))
    var node: UInt64

    @Option(help: ArgumentHelp("A name or IP address of the node; repeatable.", valueName: "name-or-address"))
    var host: [String]

    @Option(help: ArgumentHelp("The folder to write to.", valueName: "folder"), completion: .directory)
    var out: String

    @OptionGroup var validity: ValidityOptions

    @Flag(help: "Overwrite existing files. They are kept as node.pem.old and node.key.old.")
    var force = false

    func run() async throws {
        try CertificatesCommand.perform {
            let now = UTCTime.now()
            let issued = try ClusterAuthority.createNode(
                self.node,
                hosts: try self.host.map { try HostName($0) },
                authorityFolder: self.ca,
                in: self.out,
                validity: try self.validity.validity(now: now, defaultDays: 365),
                isForced: self.force,
                now: now
            )
            try Console.line(
                "Created the certificate of node \(self.node) of cluster \(issued.subject.clusterID) in \(self.out), "
                    + RenewCommand.end(of: issued)
            )
        }
    }
}

struct RenewCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "renew",
        abstract: "Renew a node's key and certificate, keeping its id and hosts.",
        discussion: """
            Replaces node.key and node.pem. The old files are kept as node.key.old and node.pem.old; rename both to \
            roll back. It is safe to run while the node runs, and safe to interrupt. Then send the node SIGHUP, which \
            reloads the certificate without closing connections.

            Example:
              thalweg certs renew --ca ca --certs /etc/thalweg/certs && systemctl reload thalweg
            """
    )

    @Option(help: ArgumentHelp("The CA's folder.", valueName: "folder"), completion: .directory)
    var ca: String

    @Option(help: ArgumentHelp("The node's folder.", valueName: "folder"), completion: .directory)
    var certs: String

    @OptionGroup var validity: ValidityOptions

    func run() async throws {
        try CertificatesCommand.perform {
            let now = UTCTime.now()
            let issued = try ClusterAuthority.renew(
                self.certs,
                authorityFolder: self.ca,
                validity: try self.validity.validity(now: now, defaultDays: 365),
                now: now
            )
            try Console.line(
                "Renewed the certificate of node \(issued.subject.nodeID ?? 0) of cluster "
                    + "\(issued.subject.clusterID) in \(self.certs), " + Self.end(of: issued)
            )
        }
    }

    static func end(of issued: ClusterAuthority.Issued) -> String {
        "valid until \(UTCTime.text(issued.validity.notAfter))"
            + (issued.isCut ? ", when the CA expires. Create a new CA before then." : ".")
    }
}

struct ShowCertificatesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show the subject and expiry date of certificates.",
        discussion: """
            Takes the folder of a node or a CA, or any file with certificates. In a node's folder, it also checks that \
            key, certificate and CA match.

            The exit code is 1 if a certificate expires within \(CertificateSummary.warningDays) days, has expired, is \
            not valid yet, or cannot be used.

            Example:
              thalweg certs show /etc/thalweg/certs

            With --json one JSON document is printed, with the member certificates.
            """
    )

    @Argument(help: ArgumentHelp("A folder or a file.", valueName: "folder-or-file"), completion: .file())
    var path: String

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    func run() async throws {
        try CertificatesCommand.perform(isJSON: self.isJSON) {
            let now = UTCTime.now()
            let report = CertificateReport(summaries: try CertificateSummary.read(self.path, now: now), now: now)
            if self.isJSON {
                try Console.line(report.document.compactText)
            } else {
                let terminal = Terminal.current()
                try Console.lines(report.lines(width: terminal.width, style: terminal.style))
            }
            if report.isFailure { throw ClientFailure(code: .refused, message: "") }
        }
    }
}
