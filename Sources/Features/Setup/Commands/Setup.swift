import ClusterCertificates
import CommandLineClient
import Gateway
import Glibc
import Identity
import JSON
import Node
import ProcessKit
import SettingsFeature

/// One run of `cluster setup`: format the folders, start the server, and prepare its first use. A repetition skips
/// what is done.
struct Setup {
    let options: SetupCommand
    let machine: Machine
    let address: NodeAddress
    let token: JoinToken?
    var report: SetupReport

    init(_ options: SetupCommand) throws {
        self.options = options
        self.token = try options.join.map(Self.token)
        self.machine = try Machine(
            data: options.data,
            keys: options.keys,
            isAdopting: options.ca != nil || options.setAside
        )
        let present = try? ClusterSettings.load(folder: machine.data)
        guard options.ca == nil || present != nil else {
            throw ClientFailure.usage("'\(machine.data)' is not the data folder of a cluster's node; correct --data")
        }
        guard let address = try options.nodeAddress() ?? present?.address else {
            throw ClientFailure.usage("a new node needs --address, like node1.example.com")
        }
        self.address = address
        self.report = SetupReport(machine: machine)
    }

    private static func token(_ argument: String) throws -> JoinToken {
        var text = argument
        if Files.exists(argument) {
            let content = String(decoding: try FileContents.read(argument, limit: 1 << 16), as: UTF8.self)
            // The token may be wrapped, or be part of a command's output.
            let word = content.split { $0.isWhitespace || $0 == "\"" }.first { $0.hasPrefix(JoinToken.prefix) }
            text = JoinToken(content) != nil ? content : String(word ?? "")
        }
        guard let token = JoinToken(text) else {
            throw ClientFailure.usage(
                "--join takes a whole token, or a file with one. Copy it again, or make another with 'thalweg cluster "
                    + "invite'"
            )
        }
        return token
    }

    func note(_ step: String) { if !options.isJSON { Console.note(step) } }

    mutating func run() async throws {
        let earlier = try EarlierNode(self)
        let present = earlier == nil ? try formattedSettings() : nil
        let adoption = try adoption(of: present)
        var serve = try MachineOptions(
            options,
            address: address,
            machine: machine,
            present: present,
            isAdopting: adoption != nil
        )
        let login = try checkInput()
        var welcome: Welcome?
        if let adoption {
            try adoption.check(serve)
            try await adoption.run(serve)
        } else if present == nil {
            var formatting = try Formatting(self, serve: serve, replacing: earlier)
            defer { report.warnings += formatting.warnings }
            try await formatting.run()
            welcome = formatting.welcome
            report.restore = formatting.restoreReport
        }
        guard let settings = try ClusterSettings.load(folder: machine.data), let keyring = try machine.keys.keyring()
        else { throw SetupFailure("'\(machine.data)' has changed meanwhile. Repeat the command") }
        if serve.isFirst, token != nil || options.kit != nil { try await inherit(into: &serve) }
        let hasChanged = try await serve.save(keyring: keyring, settings: settings)
        report.describe(settings)
        let server = LocalServer(machine: machine, serve: serve, otherAuthority: try otherAuthority())
        report.describe(server)
        report.isStandby = options.standby
        report.isAdopted = options.ca != nil
        report.needsRestart = machine.units == nil && machine.isInUse && hasChanged
        // The cluster gives the runner its token.
        if !report.isAdopted { unlink(RunnerAccount.tokenFile(beside: machine.data)) }
        try machine.units?.startNode(isRestart: hasChanged || serve.isFirst)
        unlink(machine.attemptFile)
        if login != nil, report.isAdopted, report.needsRestart {
            report.warnings.append("The recovery kit needs the restarted node. Repeat the command after the restart.")
        } else if let login {
            note("starting the node")
            try await server.whileRunning { connection in
                try await Founding(setup: self, server: server, connection: connection)
                    .run(admin: login.name, password: login.password, report: &report)
            }
            report.hasContext = true
        } else {
            try await finishJoining(server, inviter: welcome?.invitedBy)
        }
        // The runner of an adopted node has its own addresses and login.
        if !report.isAdopted { try machine.units?.startRunner(server: server, authority: keyring.certificates) }
        try report.print(isJSON: options.isJSON)
    }

    /// Call it before anything is changed.
    ///
    /// - Returns: the administrator's login, if there is to be one.
    private func checkInput() throws -> (name: String, password: String)? {
        _ = try SavedContext(named: "")
        if let path = try options.caFile.map(Files.absolute), Files.exists(path + "/.") {
            throw SetupFailure(
                "--ca-file must be a file here, because the runner gets a copy. Join the folder's certificates"
            )
        }
        guard let name = options.admin else { return nil }
        let password = try SystemInfo.environment("THALWEG_PASSWORD") ?? PasswordPrompt.read(for: name)
        // With a kit or a CA, the administrator exists already, perhaps in a directory with other rules.
        if options.kit == nil, options.ca == nil, let objection = PasswordRule.objection(to: password) {
            throw SetupFailure("\(objection). Repeat the command with another")
        }
        return (name, password)
    }

    /// Nil unless the node is yet to be adopted.
    private func adoption(of settings: ClusterSettings?) throws -> Adoption? {
        guard let settings, let folder = options.ca else { return nil }
        let adoption = try Adoption(of: settings, authorityFolder: folder, machine: machine)
        return try KeyFolder(settings.certificates).keyring() == nil ? adoption : nil
    }

    /// A repetition without `--ca-file` keeps the one that the context has.
    private func otherAuthority() throws -> String? {
        if let given = options.caFile { return try Files.absolute(given) }
        let saved = try SavedContext(named: report.context).authorityFile
        return saved == machine.keys.authorityFile ? nil : saved
    }

    /// Takes the options of the node that admitted this one, or that it was restored from.
    private mutating func inherit(into serve: inout MachineOptions) async throws {
        let data = machine.data
        let (isRestored, declared) = (token == nil, serve.declared)
        let peer = try await machine.asOwner {
            if isRestored, try PeerOptions.load(from: data) == nil {
                try PeerOptions(origin: "the original node", folder: data, declared: declared)?.save(in: data)
            }
            return try PeerOptions.load(from: data)
        }
        if let peer {
            let before = serve.values
            let inheritance = try serve.inherit(from: peer)
            report.inherited = (peer.origin, inheritance.taken.filter { before[$0.key] != $0.value })
            let advice = PeerAdvice(peer: peer, machine: machine, serve: serve)
            report.warnings += try await advice.warnings(after: inheritance)
        } else {
            report.warnings.append(
                "The options of the \(isRestored ? "original node" : "other nodes") are not known. Repeat the command "
                    + "with those that this node needs, such as --allow-host, --site and '-- --webhook-allow-network'."
            )
        }
        if !machine.isInUse { try serve.checkPort() }
    }

    /// The settings of an earlier run that has formatted the folder; nil if there was none.
    private func formattedSettings() throws -> ClusterSettings? {
        let data = machine.data
        guard try ClusterSettings.isComplete(data), let settings = try ClusterSettings.load(folder: data) else {
            guard options.admin == nil, token == nil else { return nil }
            throw ClientFailure.usage("pass --admin NAME on the first machine, or --join TOKEN on the others")
        }
        let present = "'\(data)' is already node \(settings.nodeID) of cluster \(settings.clusterID)"
        let remedy = "To give that node up, add --set-aside to --restore or --join, or stop it and move the folder away"
        // With --ca the host is enough, whatever port the node was given.
        guard settings.address == address || options.ca != nil && options.address == settings.address.host else {
            throw SetupFailure("\(present), at \(settings.address). Correct --address, or leave it out")
        }
        guard let keyring = try machine.keys.keyring() else {
            if options.ca != nil { return settings }
            throw SetupFailure("\(present), whose certificates you manage yourself. Adopt it with --ca. \(remedy)")
        }
        guard token?.pins(keyring) ?? true else {
            throw SetupFailure("\(present), and the token is for another cluster or CA. \(remedy)")
        }
        // Only the repetition of a restore may pass for one. Its last step is the new kit.
        guard options.kit == nil || keyring.kit == nil else {
            throw SetupFailure("\(present), so nothing was restored. \(remedy)")
        }
        guard options.groups ?? settings.groups == settings.groups else {
            throw SetupFailure(
                "\(present), which began with --groups \(settings.groups). For more, run 'thalweg cluster groups add'"
            )
        }
        guard !options.replace.contains(settings.nodeID) else {
            throw SetupFailure("\(present), and cannot replace itself. \(remedy)")
        }
        return settings
    }

    private mutating func finishJoining(_ server: LocalServer, inviter: String?) async throws {
        let hasSameTrust = token?.hasOtherCertificate == server.hasOtherCertificate
        let others = hasSameTrust ? [token?.url].compactMap { $0 } : []
        let context = try SavedContext(named: report.context)
        // A new one without a user would displace the context with which an adopted node's operator logs in.
        report.hasContext = token != nil || !context.isNew
        if report.hasContext {
            try context.use(addresses: [server.url] + others, authorityFile: server.authorityFile, user: inviter)
        }
        guard machine.units != nil else { return }
        note("starting the node, and waiting until it has caught up")
        try await server.whileRunning { _ in try await server.awaitRole() }
    }
}
