import Basics
package import ClusterCertificates

/// The cluster's CA with its key, which every node has. Nodes pass it to each other, never through the log
/// (`docs/internals/security.md`).
package struct Keyring: Hashable, Codable, Sendable {
    /// The steps by which one CA replaces another. Every member must have one step before any takes the next.
    package enum Stage: String, Codable, Sendable {
        case settled
        /// Both are trusted, and the old one signs.
        case announced
        /// Both are trusted, and the new one signs.
        case switched
    }

    /// What the newest recovery kit holds.
    package struct KitRecord: Hashable, Codable, Sendable {
        /// Milliseconds since 1970.
        let time: Int64
        package let keyIDs: [String]
    }

    package static let standardSeconds: Int64 = 365 * 86_400
    private static let authoritySeconds: Int64 = 3_650 * 86_400

    /// Rises with each step.
    private(set) var generation: Int64 = 1
    /// In a restored cluster, the id of the one that was founded.
    private var founder: String?
    package private(set) var stage = Stage.settled
    /// The old one first.
    private var authorities: [AuthorityPair]
    /// How long a node's certificate is valid.
    package let certificateSeconds: Int64
    package private(set) var kit: KitRecord?
    /// Made for a cluster that had no backup key, and sorted. No node uses one before a kit has it.
    package private(set) var offeredBackupKeys: [String]?
    /// Whether the cluster had a backup key before it had data.
    package var isEncryptedFromStart: Bool?

    package init(clusterID: ClusterIdentifier, certificateSeconds: Int64, now: Int64) throws {
        authorities = [try Self.newAuthority(clusterID, now: now)]
        self.certificateSeconds = certificateSeconds
    }

    /// The same on every node that is given this CA.
    package init(_ authority: AuthorityPair) {
        authorities = [authority]
        certificateSeconds = Self.standardSeconds
    }

    private static func newAuthority(_ clusterID: ClusterIdentifier, now: Int64) throws -> AuthorityPair {
        try AuthorityPair(clusterID: clusterID, validity: Validity(now: now, seconds: authoritySeconds))
    }

    package var signer: AuthorityPair { authorities[stage == .switched ? 1 : 0] }
    /// The content of `ca.pem`.
    package var certificates: String { authorities.map(\.certificate).joined() }
    var authorityID: String { shortDigest(certificates + signer.certificate) }
    /// Equal for equal keyrings, and no secret.
    package var version: String {
        "\(generation) \(authorityID) \(kit?.time ?? 0)"
            + (offeredBackupKeys.map { " " + shortDigest($0.joined()) } ?? "")
    }

    /// The offered keys that the newest kit holds.
    package var securedBackupKeys: [String] {
        (offeredBackupKeys ?? []).filter { kit?.keyIDs.contains(Self.id(ofBackupKey: $0)) == true }
    }

    static func id(ofBackupKey line: String) -> String { shortDigest("backups \(line)") }

    package func offering(backupKeys: [String]) -> Keyring {
        var next = self
        let all = Set((offeredBackupKeys ?? []) + backupKeys).sorted()
        next.offeredBackupKeys = all.isEmpty ? nil : all
        return next
    }

    /// Throws unless it is consistent. Call it on what was read or received.
    @discardableResult
    package func clusterID() throws -> ClusterIdentifier {
        let ids = try authorities.map { try $0.clusterID() }
        guard ids.count == (stage == .settled ? 1 : 2), Set(ids).count == 1, certificateSeconds > 0 else {
            throw SetupFailure("The cluster's CA is damaged")
        }
        return ids[0]
    }

    package var isRestored: Bool { founder != nil }

    /// The same for a cluster and all that were restored from it.
    func origin() throws -> String { try founder ?? clusterID().description }

    /// The next step of replacing the CA.
    package func advanced(now: Int64) throws -> Keyring {
        var next = self
        next.generation += 1
        switch stage {
        case .settled:
            next.stage = .announced
            next.authorities.append(try Self.newAuthority(clusterID(), now: now))
        case .announced: next.stage = .switched
        case .switched:
            next.stage = .settled
            next.authorities.removeFirst()
        }
        return next
    }

    /// - Parameter time: milliseconds since 1970. The record is newer than the present one even if the clock is behind.
    package func noting(kit keyIDs: [String], at time: Int64) -> Keyring {
        var next = self
        next.kit = KitRecord(time: max(time, (kit?.time ?? 0) + 1), keyIDs: keyIDs)
        return next
    }

    /// The later step, the newer kit and all offered keys. The order does not matter, so all nodes come to agree.
    package func merged(with other: Keyring) -> Keyring {
        var result = (other.generation, other.authorityID) > (generation, authorityID) ? other : self
        result.kit = (other.kit?.time ?? 0) > (kit?.time ?? 0) ? other.kit : kit
        return result.offering(backupKeys: (offeredBackupKeys ?? []) + (other.offeredBackupKeys ?? []))
    }

    /// The keyring of a cluster that is restored from this one's.
    package func moved(to clusterID: ClusterIdentifier) throws -> Keyring {
        var next = self
        next.authorities = try authorities.map { try $0.moved(to: clusterID) }
        next.founder = try origin()
        (next.kit, next.offeredBackupKeys) = (nil, nil)
        return next
    }
}

func shortDigest(_ text: String) -> String { Digest.hexadecimal(Array(Digest.of(Array(text.utf8)).prefix(8))) }

/// What is wrong, and what to do.
package struct SetupFailure: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
