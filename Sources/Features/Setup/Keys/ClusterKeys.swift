import Foundation
import Identity
package import Node
package import SettingsFeature
import System

/// All that a machine needs beside the data: the content of a recovery kit, and what a joining node receives.
package struct ClusterKeys: Codable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case authority = "ca"
        case secrets = "secrets-key"
        case backups = "backup-key"
    }

    private var format = 1
    package var keyring: Keyring
    /// The lines of key files.
    package var secretsKeys: [String]
    package var backupKeys: [String] = []

    package init(keyring: Keyring, secretsKeys: [String]) {
        self.keyring = keyring
        self.secretsKeys = secretsKeys
    }

    /// Reads a recovery kit.
    package init(kit bytes: [UInt8], from source: String) throws {
        guard let keys = try? ClusterKeys(json: bytes), keys.format == 1, (try? keys.keyring.clusterID()) != nil,
            (keys.secretsKeys + keys.backupKeys).allSatisfy({ Cipher.keys(in: $0)?.count == 1 })
        else { throw SetupFailure("\(source) is not a recovery kit, or is damaged or from a newer version") }
        self = keys
    }

    /// Names that reveal nothing of the keys.
    package func ids(of kind: Kind) -> [String] {
        switch kind {
        case .authority: [keyring.authorityID]
        case .secrets: secretsKeys.map { shortDigest("secrets \($0)") }
        case .backups: backupKeys.map(Keyring.id(ofBackupKey:))
        }
    }

    package var ids: [String] { Kind.allCases.flatMap(ids(of:)) }

    package var plainBackups: PlainBackups { keyring.isEncryptedFromStart == true ? .ifNamed : .ifEarlier }

    /// The keys of a file, one on each line.
    package static func lines(ofKeyFile path: String) throws -> [String] {
        guard let text = try? String(contentsOfFile: path, encoding: .utf8), Cipher.keys(in: text) != nil else {
            throw SetupFailure("Cannot read keys of 64 hexadecimal digits from '\(path)'")
        }
        return text.split(whereSeparator: \.isWhitespace).map { $0.lowercased() }
    }
}

/// The cluster's response to a machine that joins.
package struct Welcome: Codable, Sendable {
    package static let runnerAccount = EntityID.runnerAccount.name

    package let nodeId: UInt64
    /// Each like `1=10.0.0.1:9301`.
    package let members: [String]
    package let groups: Int
    package let epoch: Int64
    package let invitedBy: String
    package let keys: ClusterKeys
    package var runnerToken: String?
    /// Nil from release 0.4.0.
    package var peer: PeerOptions?
    /// What the machines of the replaced nodes still have.
    package var warnings: [String]?

    package init(nodeID: UInt64, members: [String], groups: Int, epoch: Int64, invitedBy: String, keys: ClusterKeys) {
        self.nodeId = nodeID
        self.members = members
        self.groups = groups
        self.epoch = epoch
        self.invitedBy = invitedBy
        self.keys = keys
    }
}

/// A value that is stored and sent as JSON.
package protocol KeyDocument: Codable {}

extension Keyring: KeyDocument {}
extension ClusterKeys: KeyDocument {}
extension Welcome: KeyDocument {}

extension KeyDocument {
    package init(json: [UInt8]) throws { self = try JSONDecoder().decode(Self.self, from: Data(json)) }

    package func json() throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(self), as: UTF8.self) + "\n"
    }
}
