import Alarms
import AlarmsFeature
import Authentication
import Basics
import ClusterCertificates
import FeatureKit
import Foundation
import Gateway
import Node
import Records
import SettingsFeature
import StateMachine
import System

/// Renews the node's certificate, keeps its keyring the same as the other members', and notices a stale recovery kit.
actor KeyKeeper: NodeService {
    /// Set-up needs a moment to write the first kit.
    private static let firstKitPatience = Duration.seconds(120)

    nonisolated let settings: ClusterSettings
    /// Whether clients are served with a certificate of another CA.
    nonisolated let hasOtherCertificate: Bool
    nonisolated let node: NodeContext
    private let folder: KeyFolder
    /// Whether the operator has turned the encryption of backups off.
    private let declinesBackupKey: Bool
    /// The keyring, and the other keys as the node has loaded them.
    private(set) var keys: ClusterKeys
    private var health: (any HealthGateway)?
    private var reload: (@Sendable () -> Bool)?
    private var needsReload = false
    /// The version of the keyring that each member last had in use.
    private var confirmed: [NodeID: String] = [:]

    init(_ keyring: Keyring, _ settings: ClusterSettings, on node: NodeContext) throws {
        let folder = KeyFolder(settings.certificates)
        let files = node.configuration.options[KeyFiles.self]
        func resolved(_ path: String) -> String { URL(filePath: path).absoluteURL.resolvingSymlinksInPath().path }
        let secrets = try ClusterKeys.lines(ofKeyFile: files?.secrets ?? folder.secretsFile)
        var keys = ClusterKeys(keyring: keyring, secretsKeys: secrets)
        // A node that takes no backups still passes their key on.
        keys.backupKeys = try folder.keys(in: files?.backups ?? folder.backupKeyFile)
        declinesBackupKey = try files?.backups == nil && Protections(folder: node.folder.path).declinesBackupKey
        // Before the first backup. A node that is only opened for a recovery changes nothing.
        if let files, files.backups == nil, !declinesBackupKey { try Self.encrypt(with: &keys, in: folder, on: node) }
        node.configuration.backups?.keyFile.noteKit()
        self.settings = settings
        self.hasOtherCertificate = files?.clients.map(resolved) != resolved(folder.certificateFile)
        self.node = node
        self.folder = folder
        self.keys = keys
    }

    /// Takes the key folder's backup keys into use, which are first those that the keyring has got into a kit.
    private static func encrypt(with keys: inout ClusterKeys, in folder: KeyFolder, on node: NodeContext) throws {
        let lines = keys.backupKeys.isEmpty ? keys.keyring.securedBackupKeys : keys.backupKeys
        guard !lines.isEmpty else { return }
        if keys.backupKeys.isEmpty { try folder.save(keys: lines, to: folder.backupKeyFile) }
        try node.configuration.backups?.keyFile.load(folder.backupKeyFile)
        keys.backupKeys = lines
    }

    func begin(health: (any HealthGateway)?, reload: @escaping @Sendable () -> Bool) {
        self.health = health
        self.reload = reload
    }

    nonisolated func register(in services: inout Services) {
        services[KeyKeeper.self] = self
        services[(any RemovalFollowUp).self] = self
    }

    nonisolated var peerHandlers: [PeerHandler] {
        [PeerHandler(OfferKeyring.self) { offer, _ in await self.answer(offer) }]
    }

    func run() async {
        let start = ContinuousClock.now
        let pause = min(Duration.seconds(5), .seconds(keys.keyring.certificateSeconds) / 10)
        var lastFailure: String?
        await every(pause, sleepsFirst: true) {
            guard reload != nil else { return }
            do {
                try adopt(keys.keyring)
                lastFailure = nil
            } catch {
                if lastFailure != "\(error)" {
                    node.logger.error("cannot renew the node's certificate", metadata: ["error": "\(error)"])
                }
                lastFailure = "\(error)"
            }
            _ = await offer(keys.keyring, to: peers.filter { confirmed[$0] != keys.keyring.version })
            if keys.keyring.kit != nil || start.duration(to: .now) > Self.firstKitPatience { checkKit() }
        }
    }

    /// Saves what is new in a keyring, and returns once the node's certificates agree with it.
    private func adopt(_ other: Keyring) throws {
        let keyring = keys.keyring.merged(with: other)
        if keyring != keys.keyring {
            try folder.save(keyring)
            keys.keyring = keyring
        }
        if keys.backupKeys.isEmpty, !declinesBackupKey { try Self.encrypt(with: &keys, in: folder, on: node) }
        if keyring.kit != nil { checkKit() }
        // A failure may leave some files changed.
        let wasLoaded = !exchange(&needsReload, with: true)
        let hasChanged = try folder.update(by: keyring, node: settings.nodeID, hosts: [], now: UTCTime.now())
        guard wasLoaded && !hasChanged || reload?() == true else {
            throw SetupFailure("it is starting, or cannot load its certificates")
        }
        needsReload = false
    }

    // MARK: Other members

    private var peers: [NodeID] { node.members.filter { $0 != node.node }.sorted() }

    private func answer(_ offer: OfferKeyring) -> OfferKeyring.Answer {
        do {
            let keyring = try Keyring(json: Array(offer.json.utf8))
            guard try keyring.clusterID().description == settings.clusterID else {
                throw SetupFailure("the CA is that of another cluster")
            }
            try adopt(keyring)
            return (true, keys.keyring.version)
        } catch {
            return (false, "\(error)")
        }
    }

    /// - Returns: why some of the members do not have exactly this keyring in use.
    private func offer(_ keyring: Keyring, to members: [NodeID]) async -> [String] {
        guard !members.isEmpty else { return [] }
        var obstacles: [String] = []
        for member in members {
            do {
                let request = OfferKeyring(json: try keyring.json())
                let (isAdopted, text) = try await node.ask(request, of: member, timeout: .seconds(5))
                if isAdopted { confirmed[member] = text }
                if text != keyring.version { obstacles.append("node \(member): \(isAdopted ? "it is ahead" : text)") }
            } catch {
                obstacles.append("node \(member) does not respond")
            }
        }
        return obstacles
    }

    /// Takes the keyring into use on every member, and returns what they all have.
    private func spread(_ wanted: Keyring) async throws -> Keyring {
        try adopt(wanted)
        let keyring = keys.keyring
        let obstacles = await offer(keyring, to: peers)
        guard obstacles.isEmpty else {
            throw SetupFailure(
                "Every member must take part, but \(obstacles.joined(separator: "; ")). Start or remove such a node, "
                    + "then repeat the command"
            )
        }
        return keyring
    }

    /// Adds a new CA to what the nodes trust or, once clients trust it too, makes it the only one.
    func replaceAuthority(areClientsReady: Bool) async throws -> Keyring {
        var keyring = try await spread(keys.keyring)
        guard areClientsReady else {
            return keyring.stage == .settled ? try await spread(keyring.advanced(now: UTCTime.now())) : keyring
        }
        guard keyring.stage != .settled else {
            throw SetupFailure("No new CA is waiting. Run 'thalweg cluster replace-ca' without --clients-ready first")
        }
        while keyring.stage != .settled { keyring = try await spread(keyring.advanced(now: UTCTime.now())) }
        node.logger.notice("replaced the cluster's CA")
        return keyring
    }

    // MARK: The recovery kit

    /// Whether the cluster is to get a backup key with its next kit. Nodes of release 0.5.0 would drop it.
    private var needsBackupKey: Bool {
        keys.backupKeys.isEmpty && !declinesBackupKey && node.groups.clusterLevel >= 6
    }

    /// The content of a new kit.
    func kit() async throws -> ClusterKeys {
        if needsBackupKey, keys.keyring.offeredBackupKeys == nil {
            try adopt(keys.keyring.offering(backupKeys: [SecretHash.randomText(bytes: 32)]))
            _ = await offer(keys.keyring, to: peers)
        }
        var kit = keys
        kit.backupKeys += (keys.keyring.offeredBackupKeys ?? []).filter { !keys.backupKeys.contains($0) }
        return kit
    }

    /// Members that are away learn of it when they return.
    func noteKit(_ keyIDs: [String]) async throws {
        try adopt(keys.keyring.noting(kit: keyIDs, at: NodeClock.wall.rawValue))
        _ = await offer(keys.keyring, to: peers)
    }

    func note(secretsKeys: [String]) {
        keys.secretsKeys = secretsKeys
        if keys.keyring.kit != nil { checkKit() }
    }

    var isKitCurrent: Bool { ClusterKeys.Kind.allCases.allSatisfy { kitHolds($0) } }

    private func kitHolds(_ kind: ClusterKeys.Kind) -> Bool {
        if kind == .backups, needsBackupKey { return false }
        return keys.ids(of: kind).allSatisfy((keys.keyring.kit?.keyIDs ?? []).contains)
    }

    private func checkKit() {
        for kind in ClusterKeys.Kind.allCases {
            let name = kind == .authority ? "CA" : kind.rawValue.replacing("-", with: " ")
            let summary =
                kind == .backups && needsBackupKey
                ? "Backups are not encrypted until a new recovery kit, which will hold their key, has been written."
                : "The newest recovery kit lacks a \(name) that is in use."
            let finding = AlarmKind.recoveryKitStale.finding(.warning, kind.rawValue, summary)
            health?.report(kitHolds(kind) ? nil : finding, by: finding.id)
        }
    }
}

/// Keys go only to the address that the sender has dialled. No request asks for them.
private struct OfferKeyring: PeerRequest {
    /// The text is the version of the keyring that is now in use, or why the offer was not adopted.
    typealias Answer = (isAdopted: Bool, text: String)
    static let kind: UInt8 = 240

    let json: String

    init(json: String) { self.json = json }
    init(from reader: inout ByteReader, group: GroupID) throws { json = try reader.string() }

    func write(to writer: inout ByteWriter) { writer.write(json) }

    func write(answer: Answer, to writer: inout ByteWriter) {
        writer.write(answer.isAdopted)
        writer.write(answer.text)
    }

    func answer(from reader: inout ByteReader) throws -> Answer { (try reader.bool(), try reader.string()) }
}

/// Stands in for the keeper on a node whose certificates are managed by hand, while its cluster is being adopted.
struct KeylessNode: NodeService {
    var peerHandlers: [PeerHandler] {
        [.atOnce(OfferKeyring.self) { _, _ in (false, "it needs 'thalweg cluster setup --ca FOLDER' and a restart") }]
    }
}
