import Basics
import Records

extension Deployments {
    /// Deletes a definition or other resource; version numbers are not reused. A single group of instances decides this
    /// itself, since it sees all running instances. With several, group 0 decides, and an instance that started at the
    /// last moment runs to completion. The response waits for all groups, so that no later creation finds the
    /// definition, and a deployment creates a new version.
    func deleteResource(_ key: Key, request: RequestID) throws -> Answer? {
        let file = try state.fileVersion(key)
        if let file, file.deletedAt == nil, let parent = file.parentKey {
            throw Rejection(
                .invalidArgument,
                "The \(file.kind.noun) '\(file.resourceID)' cannot be deleted on its own. Delete resource \(parent), "
                    + "which deletes all that is in '\(file.name)'"
            )
        }
        let isFile = file.map { $0.deletedAt == nil && $0.kind != .embeddedForm } ?? false
        guard try isFile || state.definition(key).map({ $0.deletedAt == nil }) ?? false else {
            throw Rejection(.notFound, "No process definition or resource with key \(key) is deployed")
        }
        if let instance = try state.activeInstance(of: key) { throw Rejection.running(instance.key, of: key) }
        try withdraw(key, at: now)
        let deletion = Transfer.deletion(key, at: now)
        guard group != EngineGroups.cluster else {
            transaction.receipt = .transfer(try transfers.sendToAllGroups(awaitedBy: request) { _ in deletion })
            return nil
        }
        transaction.receipt = .done
        let sequence = try state.lastSequence(sentTo: EngineGroups.cluster) + 1
        let record = OutboxRecord(
            targetGroup: EngineGroups.cluster,
            sequence: sequence,
            content: deletion,
            awaitingRequest: request
        )
        try emit(TransferQueued(record))
        release(.outgoing)
        return nil
    }

    /// Marks it as deleted in this group. If it was the latest version of a process, the one before is the latest again
    /// and is started by its events.
    func withdraw(_ key: Key, at time: GroupTime) throws {
        guard group != EngineGroups.cluster, let definition = try state.definition(key) else {
            for part in try state.parts(of: key) { try emit(DefinitionDeleted(key: part.key, time: time)) }
            return try emit(DefinitionDeleted(key: key, time: time))
        }
        func latest() throws -> DefinitionRecord? {
            try state.latestDefinition(processID: definition.processID, tenantID: definition.tenantID)
        }
        let wasLatest = try latest()?.key == key
        try emit(DefinitionDeleted(key: key, time: time))
        guard wasLatest else { return }
        if let earlier = try latest() {
            try startTriggers.openStartTriggers(of: earlier, replacing: definition)
        } else {
            try startTriggers.closeStartTriggers(of: key)
        }
    }
}

extension Rejection {
    /// A definition is not deleted while an instance of it runs.
    package static func running(_ instance: Key, of definition: Key) -> Rejection {
        Rejection(
            .invalidState,
            "Process definition \(definition) cannot be deleted while process instance \(instance) is "
                + "running. Cancel or migrate the instance, or wait until it ends"
        )
    }
}
