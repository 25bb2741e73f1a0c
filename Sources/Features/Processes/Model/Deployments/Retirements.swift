import BPMNModel
import Basics
import Records

/// Retires processes as a part of a deployment, so that no event starts both a process and its successor, or neither.
extension Deployments {
    /// The versions of these processes that are neither deleted nor retired yet.
    func retirements(of processIDs: [String], beside models: [DeployedModel], tenantID: String) throws
        -> [RetiredDefinitionRecord]
    {
        var seen: Set<TextID> = []
        var found: [RetiredDefinitionRecord] = []
        for id in processIDs where seen.insert(TextID(id)).inserted {
            guard !models.contains(where: { $0.model.id.hasSameBytes(as: id) }) else {
                throw Rejection(.invalidArgument, "The process '\(id)' is both deployed and retired. Choose one")
            }
            let versions = try state.rows(DefinitionRecord.self)
                .scan(DefinitionRecord.version, [.text(id), .text(tenantID)], limit: .max)
            guard !versions.isEmpty else {
                throw Rejection(.notFound, "There is no process '\(id.prefix(200))' to retire in tenant '\(tenantID)'")
            }
            for version in versions where try version.deletedAt == nil && state.retirement(of: version.key) == nil {
                found.append(.init(id: version.key, processID: id, tenantID: tenantID, retiredAt: now))
            }
        }
        return found
    }

    /// - Parameter versions: oldest first.
    /// - Returns: by recipient, the keys of the start events, which a successor takes over.
    func retire(_ versions: [RetiredDefinitionRecord]) throws -> [TextID: StartTriggers.Keys] {
        var closed: [TextID: StartTriggers.Keys] = [:]
        for version in versions {
            try emit(DefinitionRetired(version))
            let keys = try startTriggers.closeStartTriggers(of: version.id)
            // A group that is added does not have the definition yet.
            if let definition = try state.definition(version.id) { closed[TextID(definition.recipient)] = keys }
        }
        return closed
    }
}

extension Transfer {
    /// Without retirements, it is the transfer that earlier releases know.
    static func deployment(
        _ definitions: [DefinitionRecord],
        retiring retired: [RetiredDefinitionRecord]
    ) -> Transfer {
        retired.isEmpty ? .definitions(definitions, resources: []) : .succession(retired, definitions, resources: [])
    }
}

extension RecordStore {
    func requireNotRetired(_ definition: Key) throws {
        guard let retired = try retirement(of: definition) else { return }
        throw Rejection(
            .notFound,
            "This version of the process '\(retired.processID)' is retired, and starts no new instances. Start its "
                + "successor, or deploy it again"
        )
    }
}
