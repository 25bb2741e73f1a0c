import BackupCore
import Basics
import FileStores
import System

extension HoldService {
    /// The id of the cluster that this one was restored from.
    package var originalID: String? { hold.file.record.originalID }

    /// Why this cluster may not retire its original; nil if it may.
    package var refusalToRetire: String? {
        if originalID == nil {
            return "This cluster was neither restored nor recovered, so it has no original to retire"
        }
        guard let standing = hold.standing, !hold.file.record.mayRetireOriginal else { return nil }
        return "Only a copy that replaces its original can retire it. \(standing.reason)"
    }

    /// Leaves the mark by which the original holds itself.
    ///
    /// - Returns: the locations that have it, and whether it is signed with a key.
    /// - Throws: a message for the operator if no location has it.
    package func retireOriginal() async throws -> (locations: [String], isSigned: Bool) {
        guard let clusterID = originalID else { throw NodeFailure("This cluster has no original") }
        let (source, backups) = (hold.file.sighting?.location, base.configuration.backups)
        return try await offload { [base] in
            let keys = try RetirementMark.keys(of: base.configuration)
            var locations = source.map { [$0] } ?? []
            // The same path may be another folder on this machine, which the original never reads.
            if let backups, backups.directory != source,
                let found = try? BackupRepository(backups.directory, keys: backups.keys).all().sound,
                found.contains(where: { $0.manifest.clusterID == clusterID })
            {
                locations.append(backups.directory)
            }
            var failure = "This node does not know the original's backup location. Ask the node that was restored"
            let mark = RetirementMark(clusterID: clusterID, time: base.clock.date)
            let marked = locations.filter { location in
                do {
                    try mark.write(to: fileStore(at: location, for: .backup), keys: keys)
                    return true
                } catch {
                    failure = "Cannot write to '\(location)': \(error)"
                    base.logger.warning("cannot retire the original there", metadata: ["error": "\(failure)"])
                    return false
                }
            }
            guard !marked.isEmpty else { throw NodeFailure(failure) }
            base.logger.notice("retired the original", metadata: ["cluster": "\(clusterID)"])
            return (locations: marked, isSigned: !keys.isEmpty)
        }
    }
}
