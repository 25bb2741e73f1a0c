import ClusterAdminFeature
import ClusterCertificates
import CommandLineClient
import CommandParsing
import FeatureKit
import Gateway
import Networking
import Node
import ProcessKit
import SettingsFeature

/// The options of `serve` that a machine is to remember: those that it had, those that were given, and set-up's own.
struct MachineOptions {
    let address: NodeAddress
    /// Of key files that the options named. They are copied to the key folder.
    let givenSecretsKeys: [String]
    let givenBackupKeys: [String]
    /// Those that the server was started with until now, and that it is to remember instead.
    let started: [String: [String]]
    /// Those and the remembered ones.
    let earlier: [String: [String]]
    /// Those after `--`.
    let given: [String: [String]]
    /// Whether the machine has never had set-up's options.
    let isFirst: Bool
    private(set) var values: [String: [String]]
    /// The options that nobody has chosen, so that a peer's may replace them.
    private(set) var defaulted: Set<String> = ["tls-cert"]
    let declared = ServerProduct.current.serveOptions()
    private let machine: Machine
    /// Names for the certificate, beside those of `allow-host`.
    private var hosts: [HostName]

    /// - Parameters:
    ///   - present: nil if the data folder is yet to be formatted.
    ///   - isAdopting: whether the node's certificates are still managed by hand.
    init(_ options: SetupCommand, address: NodeAddress, machine: Machine, present: ClusterSettings?, isAdopting: Bool)
        throws
    {
        self.address = address
        self.machine = machine
        isFirst = present == nil || isAdopting || Files.exists(machine.attemptFile)
        let isAdopted = isAdopting || Files.text(machine.attemptFile) == Adoption.attempt
        started = try Self.startOptions(of: machine, isFirst: isFirst, isAdopted: isAdopted)
        earlier = try RememberedOptions(folder: machine.data).values.merging(started) { $1 }
        given = try Self.parse(options.serveOptions)
        hosts = try ([address.host] + options.allowHost + (given["allow-host"] ?? [])).map { try HostName($0) }
        var values = earlier
        // A single server listens on loopback unless it was told otherwise. An adopted node stays behind its proxy.
        if isAdopted {
            values["host"] = values["host"] ?? ["127.0.0.1"]
        } else if values["host"] == nil || isFirst && Self.isLoopback(values["host"]?.last ?? "") {
            values["host"] = [Self.listeningHost(for: address, listen: try options.listenAddress())]
        }
        if isAdopted, let file = values["tls-cert"]?.last, let own = try CertificateSummary.read(file).first,
            own.subject?.clusterID.description == present?.clusterID
        {
            hosts += own.hosts
            values["tls-cert"] = nil
        }
        values.merge(given) { $1 }
        // The package's unit names the default port.
        if options.port == nil, given["port"] == nil, values["port"] ?? ["8080"] == ["8080"] {
            defaulted.insert("port")
        }
        if options.site == nil, values["site"] == nil { defaulted.insert("site") }
        values["port"] = options.port.map { ["\($0)"] } ?? values["port"] ?? ["8080"]
        values["site"] = options.site.map { [$0] } ?? values["site"] ?? (options.standby ? ["standby"] : nil)
        let added = options.allowHost.filter { !$0.contains(":") && values["allow-host"]?.contains($0) != true }
        if !added.isEmpty { values["allow-host", default: []] += added }
        for flag in ["auth", "require-cluster"] { values[flag] = ["true"] }
        // Only a new cluster gets these, as its settings: an upgraded or restored one keeps its voters and groups.
        if present == nil, options.admin != nil, options.kit == nil, machine.hasNewestLevel {
            values.merge(["survive-failures": ["1"], "add-groups": ["true"]]) { given, _ in given }
        }
        if values["tls-cert"] == nil {
            values["tls-cert"] = [machine.keys.certificateFile]
            values["tls-key"] = [machine.keys.keyFile]
        } else {
            defaulted.remove("tls-cert")
        }
        guard values["data"] == nil else { throw ClientFailure.usage("give --data before '--'") }
        func keys(_ name: String, besides own: String) throws -> [String] {
            try values[name]?.last.map { $0 == own ? [] : try ClusterKeys.lines(ofKeyFile: $0) } ?? []
        }
        givenSecretsKeys = try keys("secrets-key-file", besides: machine.keys.secretsFile)
        givenBackupKeys = try keys("backup-key-file", besides: machine.keys.backupKeyFile)
        self.values = values
        try check()
    }

    /// The names in the node's certificate.
    var certificateHosts: [HostName] {
        let bound = ["0.0.0.0", "::"].contains(host) ? [] : [host]
        let others = (values["allow-host"] ?? []) + bound + ["localhost", "127.0.0.1", "::1"]
        var seen: Set<HostName> = []
        return (hosts + others.compactMap { try? HostName($0) }).filter { seen.insert($0).inserted }
    }

    var host: String { values["host"]?.last ?? "" }
    var port: Int { values["port"]?.last.flatMap { Int($0) } ?? 0 }
    var hasOtherCertificate: Bool { values["tls-cert"] != [machine.keys.certificateFile] }

    func checkPort() throws {
        guard let obstacle = PortProbe.obstacle(host: host, port: port) else { return }
        throw SetupFailure("Cannot listen for clients on port \(port): \(obstacle). Choose another --port")
    }

    /// Takes those of a peer's options that this machine can use and has no value for.
    mutating func inherit(from peer: PeerOptions) throws -> Inheritance {
        let host = host
        let own = values.filter { !defaulted.contains($0.key) }
        let inheritance = Inheritance(from: peer.values, own: own, declared: declared) {
            PortProbe.obstacle(host: host, port: $0) == nil
        }
        values.merge(inheritance.taken) { $1 }
        do { try check() } catch {
            let file = "\(machine.data)/\(SettingsFolder.name)/\(PeerOptions.fileName)"
            throw SetupFailure(
                "Cannot take the options of \(peer.origin): \((error as? ClientFailure)?.message ?? "\(error)") "
                    + "Give the right value after '--', or remove the option from '\(file)', and repeat the command"
            )
        }
        return inheritance
    }

    private static func startOptions(of machine: Machine, isFirst: Bool, isAdopted: Bool) throws -> [String: [String]] {
        if let units = machine.units { return try parse(units.listenerArguments + (isFirst ? units.arguments() : [])) }
        guard isAdopted else { return [:] }
        return (try DataFolder.lastOptions(in: machine.data) ?? [:]).filter { $0.key != "ignore-settings" }
    }

    /// All addresses of the family in which other machines reach this one.
    private static func listeningHost(for address: NodeAddress, listen: NodeAddress?) -> String {
        guard !isLoopback(address.host) else { return address.host }
        let found = (try? NetworkAddress.resolve(address.host, port: 0)) ?? []
        let isIPv6 = !found.isEmpty && found.allSatisfy(\.isIPv6)
        return isIPv6 || address.host.contains(":") || listen?.host.contains(":") == true ? "::" : "0.0.0.0"
    }

    private static func isLoopback(_ host: String) -> Bool {
        ["localhost", "::1"].contains(host) || host.wholeMatch(of: /127(\.\d+){3}/) != nil
    }

    private static func parse(_ arguments: [String]) throws -> [String: [String]] {
        let paths = ServerProduct.current.serveOptions().paths
        var values: [String: [String]] = [:]
        var rest = arguments[...]
        while let word = rest.popFirst() {
            let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard word.hasPrefix("--") else {
                throw ClientFailure.usage("'\(word)' is not an option of 'thalweg serve'")
            }
            let given = parts.count == 2 ? parts[1] : rest.first?.hasPrefix("--") == false ? rest.popFirst() : nil
            var value = given ?? "true"
            let isPath = paths.contains(String(parts[0].dropFirst(2)))
            if isPath, !value.contains("://") { value = try ClusterSettings.absolute(value) }
            let isNegated = parts[0].hasPrefix("--no-") && given == nil
            values[String(parts[0].dropFirst(isNegated ? 5 : 2)), default: []].append(isNegated ? "false" : value)
        }
        return values
    }

    private func check() throws {
        let arguments = values.sorted { $0.key < $1.key }.flatMap { name, values in
            values.map { ["true": "--\(name)", "false": "--no-\(name)"][$0] ?? "--\(name)=\($0)" }
        }
        do {
            // No folder's settings take part.
            try ServerProduct.current.checkServeArguments(["--data=/dev/null"] + arguments)
        } catch {
            throw ClientFailure.usage(
                "'thalweg serve' would refuse its options: \((error as? CommandExit)?.message ?? "\(error)")"
            )
        }
        guard (1...65_535).contains(port) else { throw ClientFailure.usage("a node needs a fixed port; give --port") }
    }

    /// Writes the options, and the keys and names that they add.
    ///
    /// - Returns: whether a running server must be restarted.
    mutating func save(keyring: Keyring, settings: ClusterSettings) async throws -> Bool {
        let folder = machine.keys
        let node = settings.nodeID
        var hasChanged = try await machine.asOwner {
            var hasChanged = try folder.update(by: keyring, node: node, hosts: certificateHosts, now: UTCTime.now())
            let files = [
                ("secrets-key-file", folder.secretsFile, givenSecretsKeys),
                ("backup-key-file", folder.backupKeyFile, givenBackupKeys),
            ]
            for (name, file, given) in files {
                let present = try folder.keys(in: file)
                try folder.save(keys: present + given, to: file)
                hasChanged = hasChanged || !given.allSatisfy(present.contains)
                values[name] = Files.exists(file) ? [file] : nil
            }
            var remembered = try RememberedOptions(folder: machine.data)
            hasChanged = hasChanged || remembered.values != values
            remembered.values = values
            try remembered.save(in: machine.data)
            return hasChanged
        }
        if try machine.units?.configureNode(host: host, port: port, areOptionsMoved: isFirst) == true {
            hasChanged = true
        }
        let ports = declared.ports.compactMap { values[$0]?.last.flatMap { Int($0) } } + [Int(settings.listen.port)]
        if try machine.units?.allowLowPorts(ports.contains { (1..<1_024).contains($0) }) == true { hasChanged = true }
        return hasChanged
    }
}
