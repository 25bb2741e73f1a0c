import Basics
import Records

/// Names that only one running instance of a process may have: the correlation key that started it, and a unique
/// business id. The group of the name's slot knows its own instances, and has a row for each of the others.
extension Slots {
    /// The locks that an instance holds while it runs as an instance of this definition.
    private func locks(of instance: ProcessInstanceRecord, in definition: DefinitionRecord) -> [SlotLockRecord] {
        func lock(_ kind: SlotLockRecord.Kind, _ name: String, of processID: String) -> SlotLockRecord {
            SlotLockRecord(
                kind: kind,
                name: name,
                processID: processID,
                tenantID: instance.tenantID,
                holder: instance.key
            )
        }
        var found: [SlotLockRecord] = []
        if let name = instance.startCorrelationKey {
            found = Recipient.parts(of: instance.recipient(in: definition)).map { lock(.start, name, of: $0) }
        }
        if let name = instance.businessID, instance.parentInstanceKey == nil {
            found.append(lock(.businessID, name, of: definition.processID))
        }
        return found
    }

    func heldLocks(of instance: ProcessInstanceRecord) throws -> [SlotLockRecord] {
        guard instance.state == .active, instance.mayHoldLocks,
            let definition = try state.definition(instance.definitionKey)
        else { return [] }
        return locks(of: instance, in: definition)
    }

    /// Acquires the locks of a started instance.
    func takeLocks(of instance: ProcessInstanceRecord) throws {
        guard instance.mayHoldLocks, try hasSlots() else { return }
        let definition = try process(instance.definitionKey).definition
        for lock in locks(of: instance, in: definition) { try updateSlot(.lock(lock, isHeld: true)) }
    }

    /// Releases an instance's locks, so that the next buffered message may start another.
    func releaseLocks(of instance: ProcessInstanceRecord) throws {
        guard instance.mayHoldLocks, try instance.startCorrelationKey != nil || hasSlots() else { return }
        let definition = try process(instance.definitionKey).definition
        for lock in locks(of: instance, in: definition) { try updateSlot(.lock(lock, isHeld: false)) }
    }

    /// Exchanges the locks that an instance had before a migration for those that it has after it.
    func moveLocks(from former: ProcessInstanceRecord, to migrated: ProcessInstanceRecord) throws {
        let (old, new) = (try heldLocks(of: former), try heldLocks(of: migrated))
        for lock in new where !old.contains(where: lock.isSameLock) { try updateSlot(.lock(lock, isHeld: true)) }
        for lock in old where !new.contains(where: lock.isSameLock) { try updateSlot(.lock(lock, isHeld: false)) }
    }

    /// The instance in another group that holds a name.
    func remoteHolder(_ kind: SlotLockRecord.Kind, _ name: String, processID: String, tenantID: String) throws -> Key? {
        guard try hasSlots() else { return nil }
        let values: [IndexValue] = [.text(name), .text(processID), .text(tenantID), .integer(Int64(kind.rawValue))]
        return try state.rows(SlotLockRecord.self).scan(SlotLockRecord.named, values, limit: 1).first?.holder
    }

    /// Adds or removes the row of a lock.
    func keep(_ lock: SlotLockRecord, isHeld: Bool) throws {
        guard lock.holder.group != group else { return }
        let rows = try state.rows(SlotLockRecord.self).scan(SlotLockRecord.held, [.key(lock.holder)])
        if let known = rows.first(where: { $0.isSameLock(as: lock) }) {
            if !isHeld { try emit(SlotLockRemoved(known.key)) }
        } else if isHeld {
            var row = lock
            row.key = newKey()
            try emit(SlotLockAdded(row))
        }
    }
}

extension ProcessInstanceRecord {
    fileprivate var mayHoldLocks: Bool { startCorrelationKey != nil || businessID != nil }
}
