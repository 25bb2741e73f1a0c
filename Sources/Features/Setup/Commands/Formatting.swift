import Authentication
import ClusterAdminFeature
import ClusterCertificates
import CommandLineClient
import FeatureKit
import Gateway
import Glibc
import JSON
import Node
import ProcessKit
import SettingsFeature

/// Makes the key folder and the data folder of a node. The data folder's identity is written last, and until then
/// everything may be done again.
struct Formatting {
    private let setup: Setup
    private let serve: MachineOptions
    private let kit: ClusterKeys?
    /// The id of the single server whose data is kept.
    private let singleID: ClusterIdentifier?
    private let earlier: EarlierNode?
    private(set) var welcome: Welcome?
    private(set) var restoreReport: JSONValue?
    private(set) var warnings: [String] = []

    private var options: SetupCommand { setup.options }
    private var machine: Machine { setup.machine }

    init(_ setup: Setup, serve: MachineOptions, replacing earlier: EarlierNode?) throws {
        self.setup = setup
        self.serve = serve
        self.earlier = earlier
        kit = try setup.options.kit.map { try ClusterKeys(kit: FileContents.read($0, limit: 1 << 20), from: "'\($0)'") }
        // Early releases wrote the id without leading zeros.
        let identity = earlier == nil ? DataFolder.readText("\(setup.machine.data)/identity") : nil
        singleID = try identity.map { line in
            try ClusterIdentifier(String((String(repeating: "0", count: 16) + line.prefix { $0 != " " }).suffix(16)))
        }
    }

    mutating func run() async throws {
        try check()
        warnings += try await machine.asOwner { try checkRestore() }
        try machine.units?.stopNode()
        if singleID != nil || earlier != nil, options.data != nil { try requireStopped() }
        if let earlier {
            let folder = try await machine.asOwner { try earlier.setAside() }
            warnings.append(
                "This machine's earlier node is stopped. Its data is in \(folder): delete it when all works."
            )
            try checkNodePort()
        }
        // Otherwise the port may yet become a peer's.
        if !serve.defaulted.contains("port") || setup.token == nil && kit == nil { try serve.checkPort() }
        let attempt = try await machine.asOwner { try beginAttempt() }
        if let token = setup.token {
            try await join(with: token, attempt: attempt)
        } else {
            try await machine.asOwner { try await found() }
        }
    }

    private func check() throws {
        let data = machine.data
        if singleID != nil, setup.token != nil || options.restore != nil {
            throw SetupFailure(
                "'\(data)' holds the data of a single server. If you no longer need that, add --set-aside"
            )
        }
        if singleID == nil, kit != nil, options.restore == nil {
            throw ClientFailure.usage("'\(data)' holds no data to use the kit with; add --restore")
        }
        if options.groups != nil, singleID != nil || kit != nil {
            throw ClientFailure.usage("existing data keeps its groups; leave --groups out")
        }
        if hasOldKeys, setup.token == nil, kit == nil {
            throw SetupFailure(
                "'\(machine.keys.path)' holds the keys of an earlier cluster. If its data folder is not mounted, mount "
                    + "it. Otherwise use --join or --kit, or move that folder away to found a new cluster"
            )
        }
        let listen = try options.listenAddress() ?? setup.address
        guard listen.port != serve.port else {
            throw ClientFailure.usage("the port in --address is for nodes, and must differ from --port, for clients")
        }
        if earlier == nil { try checkNodePort() }
    }

    private func checkNodePort() throws {
        let listen = try options.listenAddress() ?? setup.address
        if let obstacle = PortProbe.obstacle(host: listen.host, port: listen.port) {
            throw SetupFailure("Cannot listen for nodes on \(listen): \(obstacle). Correct --address, or add --listen")
        }
    }

    /// - Returns: warnings about the kit.
    private func checkRestore() throws -> [String] {
        guard let backups = options.restore, var kit else { return [] }
        try Restore.checkPlace(of: machine.data, outside: backups)
        kit.secretsKeys += serve.givenSecretsKeys
        kit.backupKeys += serve.givenBackupKeys
        return try KitCheck(kit: kit, backups: backups, machine: machine).run(until: options.restoreTime)
    }

    /// The options that it was started with would outrank those that set-up remembers.
    private func requireStopped() throws {
        guard machine.isInUse else { return }
        throw SetupFailure("A server is running in '\(machine.data)'. Stop it, and repeat the command")
    }

    private var hasOldKeys: Bool { !Files.names(in: machine.keys.path).isEmpty && !Files.exists(machine.attemptFile) }

    /// Returns the secret by which the cluster recognises a repetition.
    private mutating func beginAttempt() throws -> String {
        if let attempt = DataFolder.readText(machine.attemptFile) { return attempt }
        let folder = machine.keys.path
        // A crash may have left half of the first file.
        unlink(machine.attemptFile + ".new")
        if hasOldKeys {
            let aside = "\(folder).old-\(UTCTime.now())"
            guard rename(folder, aside) == 0 else {
                throw SetupFailure("Cannot move '\(folder)' away: \(DataFolder.lastError()). Empty it, or give --keys")
            }
            warnings.append("The keys of this machine's earlier node are in \(aside). Delete them when all works.")
        }
        let attempt = SecretHash.randomText(bytes: 32)
        try CertificateFolder.write(attempt + "\n", to: machine.attemptFile, isSecret: true)
        return attempt
    }

    private func install(_ keys: ClusterKeys, node: UInt64) throws {
        let folder = machine.keys
        try folder.save(keys: keys.secretsKeys, to: folder.secretsFile)
        try folder.save(keys: keys.backupKeys, to: folder.backupKeyFile)
        try folder.save(keys.keyring)
        try folder.update(by: keys.keyring, node: node, hosts: serve.certificateHosts, now: UTCTime.now())
    }

    // MARK: The first node

    private mutating func found() async throws {
        let clusterID = singleID ?? .random()
        var keys =
            try kit
            ?? ClusterKeys(
                keyring: Keyring(
                    clusterID: clusterID,
                    certificateSeconds: options.certificateSeconds,
                    now: UTCTime.now()
                ),
                secretsKeys: []
            )
        if kit != nil { keys.keyring = try keys.keyring.moved(to: clusterID) }
        keys.secretsKeys += serve.givenSecretsKeys
        keys.backupKeys += serve.givenBackupKeys
        if keys.backupKeys.isEmpty { keys.backupKeys = [SecretHash.randomText(bytes: 32)] }
        if kit == nil, singleID == nil { keys.keyring.isEncryptedFromStart = true }
        if keys.secretsKeys.isEmpty {
            keys.secretsKeys = [SecretHash.randomText(bytes: 32)]
            if singleID != nil, machine.units == nil {
                warnings.append(
                    "The server has a new secrets key. If it had one before, or other options, repeat this command "
                        + "with them after '--', such as: -- --secrets-key-file FILE"
                )
            }
        }
        let settings = try ClusterSettings(
            founder: 1,
            clusterID: clusterID.description,
            certificates: machine.keys.path,
            members: [ClusterMember(node: 1, address: setup.address)],
            listen: options.listenAddress(),
            groups: options.groups ?? 1
        )
        try install(keys, node: 1)
        if let backups = options.restore {
            try restore(backups, as: settings, keys: keys)
        } else if singleID != nil {
            try await ClusterOpening.request(settings, folder: machine.data)
        } else {
            let level = ServerProduct.current.folderLevel
            try ClusterSettings.initialize(folder: machine.data, settings: settings, level: level)
        }
    }

    private mutating func restore(_ backups: String, as settings: ClusterSettings, keys: ClusterKeys) throws {
        setup.note("restoring from \(backups)")
        let showsProgress = Terminal.current().showsProgress
        defer { if showsProgress { Console.progress("\r\u{1B}[K") } }
        let report = try Restore.run(
            from: backups,
            keys: BackupKey.all(lines: keys.backupKeys),
            plain: keys.plainBackups,
            isTrial: options.trial,
            until: options.restoreTime,
            into: machine.data,
            as: settings,
            with: ServerProduct.current.installation(),
            optionRoles: ServerProduct.current.serveOptions().roles,
            progress: { if showsProgress { Console.progress("\r\u{1B}[K\($0)") } }
        )
        restoreReport = try JSONParser.parse(report)
    }

    // MARK: Other nodes

    private mutating func join(with token: JoinToken, attempt: String) async throws {
        setup.note("asking \(TerminalText.sanitized(token.url)) to admit this machine")
        let welcome = try await askAdmission(token, attempt: attempt)
        guard token.pins(welcome.keys.keyring) else {
            throw SetupFailure("The cluster has another CA than the token. Make another with 'thalweg cluster invite'")
        }
        var settings = try ClusterSettings(
            joiner: welcome.nodeId,
            clusterID: welcome.keys.keyring.clusterID().description,
            certificates: machine.keys.path,
            address: setup.address,
            members: welcome.members.map { try ClusterSettings.member($0) },
            listen: options.listenAddress(),
            groups: welcome.groups
        )
        settings.epoch = welcome.epoch
        if let runnerToken = welcome.runnerToken { try machine.units?.save(runnerToken: runnerToken) }
        try await machine.asOwner {
            try install(welcome.keys, node: welcome.nodeId)
            try Files.makeFolder(machine.data)
            chmod(machine.data, 0o750)
            // Only the first response knows the site of a node that it has removed.
            if try PeerOptions.load(from: machine.data) == nil { try welcome.peer?.save(in: machine.data) }
            if options.standby {
                unlink(machine.promotionFile)
            } else if options.replace.count > 1 {
                // Without a setting, the remaining voters no longer show how many there were.
                try SelfPromotion.request(folder: machine.data)
            } else {
                try SelfPromotion.requestRole(folder: machine.data)
            }
            try ClusterSettings.initialize(folder: machine.data, settings: settings)
        }
        if welcome.runnerToken == nil, machine.units?.hasRunner == true {
            warnings.append(
                "This machine's runner was not started, because the cluster has no account "
                    + "'\(Welcome.runnerAccount)'. See docs/guides/runners.md."
            )
        }
        self.welcome = welcome
        warnings += welcome.warnings ?? []
    }

    private func askAdmission(_ token: JoinToken, attempt: String) async throws -> Welcome {
        let scratch = try Files.makeTemporaryFolder()
        defer { Files.removeTree(scratch) }
        try Files.write(token.authorityPEM.utf8, to: "\(scratch)/ca.pem")
        let admission = AdmissionRequest(
            secret: token.secret,
            attempt: attempt,
            address: "\(setup.address)",
            replaces: options.replace.map { "\($0)" },
            isStandby: options.standby,
            hasRunner: machine.units?.hasRunner ?? false
        )
        let body = JSONFields(admission)
        var request = APIRequest(.post, "cluster", "admissions", root: APIRequest.ownRoot, body: body, about: "joining")
        request.timeout = .seconds(120)
        let authority = token.hasOtherCertificate ? options.caFile : "\(scratch)/ca.pem"
        do {
            let response = try await ServerConnection.with(.anonymous(token.url, trusting: authority)) { connection in
                try await connection.patiently(request, seconds: 60)
            }
            return try Welcome(json: response.body)
        } catch let failure as ClientFailure where failure.code == .unavailable && failure.status == nil {
            throw Self.advising(failure, token: token)
        }
    }

    /// The usual advice, to start a server or to name a CA, would mislead on a machine that joins.
    private static func advising(_ failure: ClientFailure, token: JoinToken) -> ClientFailure {
        let advice =
            failure.isUnreachable
            ? "Check that the node there is running, and that no firewall is in the way"
            : "Check this machine's clock. If the cluster's CA is not the token's any more, make another token with "
                + "'thalweg cluster invite'"
        if token.hasOtherCertificate, !failure.isUnreachable { return failure }
        return ClientFailure(code: failure.code, message: "\(failure.message.prefix { $0 != ";" }). \(advice)")
    }
}
