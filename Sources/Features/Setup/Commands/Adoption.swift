import ClusterCertificates
import Node
import ProcessKit
import SettingsFeature

/// Gives a node whose certificates were managed by hand a key folder with the cluster's CA. The CA stays the same, so
/// the other nodes and the clients notice nothing. The old files stay too, and a running server goes on using them.
struct Adoption {
    /// The content of the machine's attempt file.
    static let attempt = "adoption"

    private let machine: Machine
    private let settings: ClusterSettings
    private let keyring: Keyring

    /// Changes nothing.
    init(of settings: ClusterSettings, authorityFolder folder: String, machine: Machine) throws {
        self.machine = machine
        self.settings = settings
        keyring = Keyring(try AuthorityPair(folder: folder, now: UTCTime.now()))
        let clusterID = try keyring.clusterID().description
        guard clusterID == settings.clusterID else {
            throw SetupFailure(
                "'\(folder)' has the CA of cluster \(clusterID), but this node belongs to cluster "
                    + "\(settings.clusterID). Correct --ca"
            )
        }
        guard try KeyFolder(settings.certificates).keyring() == nil else { return }
        let file = KeyFolder(settings.certificates).authorityFile
        let given = try CertificateSummary.read(KeyFolder(folder).authorityFile).prefix(1).map(\.fingerprint)
        guard Set(try CertificateSummary.read(file).map(\.fingerprint)) == Set(given) else {
            throw SetupFailure(
                "'\(file)' must hold the CA of '\(folder)' and no other. Correct --ca, or finish replacing the CA first"
            )
        }
    }

    /// Throws if clients or data would suffer from the node's new options.
    func check(_ serve: MachineOptions) throws {
        let site = serve.values["site"]?.last
        let entries = (try StoredSettings.load(from: machine.data)?.entries ?? []).filter {
            $0.site == nil || $0.site == site
        }
        let stored = Dictionary(entries.map { ($0.name, $0.values) }) { $1 }
        let started = serve.started.filter { serve.given[$0.key] == nil }
        if let name = started.keys.sorted().first(where: { started[$0] == [] }) {
            throw SetupFailure("The node's --\(name) was not recorded, as it may hold a secret. Give it after '--'")
        }
        if let name = started.keys.sorted().first(where: { (stored[$0] ?? started[$0]) != started[$0] }) {
            throw SetupFailure(
                "The node's --\(name) overrides the cluster's setting, which would win after set-up. Unset the "
                    + "setting, or restart the node without the option"
            )
        }
        let hasLogins = (serve.earlier["auth"] ?? stored["auth"])?.last == "true"
        guard hasLogins && serve.earlier["tls-cert"] != nil || serve.given["auth"] != nil else {
            throw SetupFailure(
                "The node runs without HTTPS or without logins. Set-up turns both on, which locks out clients that "
                    + "do not use them. To accept that, add '-- --auth'"
            )
        }
        guard !secretsKeys(serve).isEmpty else {
            throw SetupFailure(
                "The node has no secrets key. Create one with 'openssl rand -hex 32', and give the same file on every "
                    + "machine with '-- --secrets-key-file FILE'"
            )
        }
        let isOwnFolder = machine.keys.path == settings.certificates || Files.exists(machine.attemptFile)
        guard isOwnFolder || Files.names(in: machine.keys.path).allSatisfy({ $0.hasPrefix("setup-attempt") }) else {
            throw SetupFailure("'\(machine.keys.path)' is not empty. Move it away, or name another folder with --keys")
        }
    }

    private func secretsKeys(_ serve: MachineOptions) -> [String] {
        guard serve.values["secrets-key-file"]?.last == machine.keys.secretsFile else { return serve.givenSecretsKeys }
        return (try? machine.keys.keys(in: machine.keys.secretsFile)) ?? []
    }

    /// Can be repeated. The node counts as adopted once its settings name the key folder.
    func run(_ serve: MachineOptions) async throws {
        let folder = machine.keys
        let old = try CertificateSummary.read(KeyFolder(settings.certificates).certificateFile).first?.hosts ?? []
        let secrets = secretsKeys(serve)
        try await machine.asOwner {
            try CertificateFolder.write(Self.attempt, to: machine.attemptFile, isSecret: true)
            try folder.save(keys: secrets, to: folder.secretsFile)
            let hosts = serve.certificateHosts + old.filter { !serve.certificateHosts.contains($0) }
            try folder.update(by: keyring, node: settings.nodeID, hosts: hosts, now: UTCTime.now())
            try folder.save(keyring)
            var adopted = settings
            adopted.certificates = folder.path
            try adopted.save(in: machine.data)
        }
    }
}
