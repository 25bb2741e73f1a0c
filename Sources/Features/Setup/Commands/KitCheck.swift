import ClusterCertificates
import Node

/// Compares a recovery kit with the backup that it is to restore. Changes nothing.
struct KitCheck {
    /// With the keys that the options add.
    let kit: ClusterKeys
    let backups: String
    let machine: Machine

    /// - Returns: warnings about a stale kit, which may be the only one left.
    /// - Throws: if the kit is that of another cluster.
    func run(until: Int64?) throws -> [String] {
        let own = try KeysInUse(kit)
        let (clusterID, noted) = try note(until: until)
        // A single server's backups have no note, and early releases wrote the id without leading zeros.
        let origin = noted?.origin ?? clusterID
        let kitID = try kit.keyring.clusterID().description
        guard [own.origin, kitID].contains(where: { UInt64($0, radix: 16) == UInt64(origin, radix: 16) }) else {
            throw SetupFailure(
                "The kit is of cluster \(kitID), but the backup is of cluster \(clusterID), so nothing was restored. "
                    + "Give that cluster's kit. Without one, run 'thalweg restore' first"
            )
        }
        guard let noted else { return [] }
        // The CA may have been replaced after the time that is restored.
        let newest = until == nil ? nil : try? note(until: nil).keys
        let remedy =
            "If you have a kit with it, stop the node, move '\(machine.data)' away, and restore again with that. "
            + "Otherwise"
        var warnings: [String] = []
        if own.generation < (newest ?? noted).generation {
            warnings.append(
                "The recovery kit is stale: it lacks the cluster's newest CA, so an earlier one is in use again. "
                    + "\(remedy) give all clients \(machine.keys.authorityFile) and, if that CA may be in wrong "
                    + "hands, run 'thalweg cluster replace-ca'."
            )
        }
        if !noted.secretsKeyIDs.allSatisfy(own.secretsKeyIDs.contains) {
            // The first key encrypts.
            let effect =
                noted.secretsKeyIDs.prefix(1).allSatisfy(own.secretsKeyIDs.contains)
                ? "so some secrets may be unreadable"
                : "namely the one in use. Jobs cannot use the stored credentials, which 'thalweg doctor' lists"
            warnings.append(
                "The recovery kit is stale: it lacks a secrets key that the backup's node had, "
                    + "\(effect). \(remedy) add the key to \(machine.keys.secretsFile) and restart the node, or set "
                    + "those secrets again."
            )
        }
        return warnings
    }

    private func note(until: Int64?) throws -> (clusterID: String, keys: KeysInUse?) {
        let (clusterID, bytes) = try Restore.file(
            KeysInUse.fileName,
            limit: KeysInUse.byteLimit,
            from: backups,
            keys: BackupKey.all(lines: kit.backupKeys),
            plain: kit.plainBackups,
            until: until
        )
        guard let bytes else { return (clusterID, nil) }
        guard let keys = try? KeysInUse(json: bytes) else {
            throw SetupFailure(
                "The backup's file '\(KeysInUse.fileName)' is damaged. Delete it to restore without comparing the keys"
            )
        }
        return (clusterID, keys)
    }
}
