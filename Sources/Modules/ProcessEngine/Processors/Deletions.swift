import Identifiers
import Records

extension Execution {
    /// Takes a definition out of use. If it was the latest, the version before is the latest again and is started by
    /// its events; version numbers are not given again (camunda8.md, section 2.17). The answer comes when the cluster
    /// group knows as well, so that a deployment behind it makes a new version.
    func deleteResource(_ key: Key, request: RequestID) throws -> Answer? {
        if let file = try state.fileVersion(key), file.deletedAt == nil {
            try emit(DefinitionDeleted(key: key, time: now))
            return try tellCluster(.deletion(key, at: now), request: request)
        }
        guard let definition = try state.definition(key), definition.deletedAt == nil else {
            throw Rejection(.notFound, "Expected a deployed definition or resource with key \(key), but there is none")
        }
        if let instance = try state.activeInstance(of: key) {
            throw Rejection(
                .invalidState,
                "Expected no running instances of process definition \(key) to delete it, but process instance "
                    + "\(instance.key) runs; cancel it, migrate it or let it end"
            )
        }
        let latest = try state.latestDefinition(processID: definition.processID, tenantID: definition.tenantID)
        try emit(DefinitionDeleted(key: key, time: now))
        if latest?.key == key {
            if let earlier = try state.latestDefinition(
                processID: definition.processID,
                tenantID: definition.tenantID
            ) {
                try openStartTriggers(of: earlier, replacing: definition)
            } else {
                try closeStartTriggers(of: key)
            }
        }
        return try tellCluster(.deletion(key, at: now), request: request)
    }

    /// - Returns: nil, because the answer comes with the acknowledgement.
    private func tellCluster(_ content: Transfer, request: RequestID) throws -> Answer? {
        let target = EngineGroups.cluster
        guard target != group else { return .done }
        transaction.receipt = .done
        try emit(
            TransferQueued(
                OutboxRecord(
                    targetGroup: target,
                    sequence: try state.lastSequence(sentTo: target) + 1,
                    content: content,
                    awaitingRequest: request
                )
            )
        )
        release(.outgoing)
        return nil
    }
}
