import Basics
import Records

/// Sends transfers to other groups through the outbox, and applies those that arrive.
struct Transfers: EnginePart, EmitsEvents, UsesTransaction, UsesBatchOperations, UsesDataTypes, UsesDeployments,
    UsesJobTickets, UsesLifecycle, UsesMessageDeliveries, UsesMessages, UsesRemoteStarts, UsesSignals, UsesSlots
{
    let core: Core<Self>

    /// Sends a transfer to another group, which receives it once and in order.
    func send(_ target: GroupID, _ content: Transfer) throws {
        let sequence = try state.lastSequence(sentTo: target) + 1
        try emit(TransferQueued(OutboxRecord(targetGroup: target, sequence: sequence, content: content)))
        if let order, content.isAcknowledgedWhenSettled {
            order.sent.append(Unsettled(group: target, sequence: sequence))
        }
        // A lost transfer is resent from the outbox.
        let sent = try content.withVariables(from: state)
        release(.forward(.receive(sent, sourceGroup: group, sequence: sequence), to: target))
    }

    /// Sends something from the cluster's group to all groups of instances, under one sequence.
    ///
    /// - Parameters:
    ///   - request: gets its response when all of them have it.
    ///   - content: receives the last sequence that was sent to the group.
    /// - Returns: the sequence.
    @discardableResult
    func sendToAllGroups(awaitedBy request: RequestID? = nil, _ content: (Int64) -> Transfer) throws -> Int64 {
        let sequence = try state.lastSequence(sentTo: EngineGroups.instances) + 1
        for target in try state.instanceGroups() {
            let content = content(try state.lastSequence(sentTo: target))
            let record = OutboxRecord(
                targetGroup: target,
                sequence: sequence,
                content: content,
                awaitingRequest: request
            )
            try emit(TransferQueued(record))
        }
        release(.outgoing)
        return sequence
    }

    /// Applies a transfer from another group. A duplicate is only acknowledged.
    func receive(_ transfer: Transfer, sourceGroup: GroupID, sequence: Int64) throws {
        let last = try state.lastSequence(receivedFrom: sourceGroup)
        if sequence > last {
            // An earlier transfer is missing. Both will be resent, in order.
            guard transfer.comes(after: last, as: sequence) else { return }
            // This group reaches a feature level a little after the sender. The transfer is sent again.
            guard transaction.canStore(transfer) else { return }
            switch transfer {
            case .definitions(let definitions, let resources):
                try deployments.takeOver(definitions, resources, from: sourceGroup, sequence: sequence)
            case .succession(let retired, let definitions, let resources):
                try deployments.takeOver(
                    definitions,
                    resources,
                    retiring: retired,
                    from: sourceGroup,
                    sequence: sequence
                )
            case .files(let files, let resources):
                for resource in resources { try emit(ResourceAdded(resource)) }
                for file in files { try dataTypes.add(file) }
            case .deletion(let key, let time):
                try deployments.withdraw(key, at: time)
                // A group may have been added while this was in transit.
                if group == EngineGroups.cluster, try state.instanceGroups().count > 1 {
                    try sendToAllGroups { _ in transfer }
                }
            case .groups(let counts, _): try messages.takeOver(counts)
            case .setting(let change):
                if case .limit(let limit) = change.setting { try jobTickets.prepare(for: limit) }
                try emit(change)
                if case .limit(let limit) = change.setting {
                    try jobTickets.takeOver(limit, isRemoved: change.isRemoved)
                }
            case .tickets(let tickets): try jobTickets.takeOver(tickets)
            case .slots(let content):
                let mayAct = !isQuarantined(sequence, from: sourceGroup)
                guard try slots.takeOver(content, from: sourceGroup, mayAct: mayAct) else { return }
            case .message(let message):
                try messageDeliveries.takeMessage(
                    message,
                    from: sourceGroup,
                    mayTake: !isQuarantined(sequence, from: sourceGroup)
                )
            case .messageTaken(let delivery, let taker, let ended):
                try messageDeliveries.messageTaken(
                    delivery,
                    by: taker,
                    ended: ended,
                    mayOffer: !isQuarantined(sequence, from: sourceGroup)
                )
            case .batch(let content): try batchOperations.takeOver(content)
            case .signal(let signal):
                if !isQuarantined(sequence, from: sourceGroup) { try signals.takeOver(signal, from: sourceGroup) }
            case .report(let report):
                if !isQuarantined(sequence, from: sourceGroup) {
                    try environment.observer?.received(report, in: transaction)
                }
            case .cancellation(let instance):
                if !isQuarantined(sequence, from: sourceGroup) { try lifecycle.terminate(instance) }
            case .quarantinedStart(let definition, let eventID):
                try remoteStarts.quarantineStart(at: eventID, of: definition, startedIn: sourceGroup)
            }
            try emit(TransferReceived(sourceGroup: sourceGroup, sequence: sequence))
        }
        if let order, transfer.isAcknowledgedWhenSettled {
            order.replies.append(.acknowledgement(to: sourceGroup, sequence: sequence))
        } else {
            acknowledge(sequence, to: sourceGroup)
        }
    }

    func acknowledge(_ sequence: Int64, to source: GroupID) {
        release(.forward(.acknowledge(targetGroup: group, sequence: sequence), to: source))
    }

    /// Whether a transfer crashed the server when it was applied.
    private func isQuarantined(_ sequence: Int64, from group: GroupID) -> Bool {
        quarantine(under: QuarantineSubject.text(ofTransfer: sequence, from: group)) != nil
    }

    /// The target has acknowledged a transfer. The request that caused it gets its response once all targets have.
    func acknowledged(targetGroup: GroupID, sequence: Int64) throws {
        guard let record = try state.outboxRecord(targetGroup: targetGroup, sequence: sequence) else { return }
        try emit(TransferAcknowledged(targetGroup: targetGroup, sequence: sequence))
        if record.content.isAcknowledgedWhenSettled {
            order?.acknowledged.append(Unsettled(group: targetGroup, sequence: sequence))
        }
        let retransmission = try transaction.runtime(Engine.self).retransmission
        for command in try retransmission.resume(after: sequence, to: targetGroup, from: group, in: state) {
            release(.forward(command, to: targetGroup))
        }
        for (command, target) in try retransmission.continueWave(after: targetGroup, from: group, in: state) {
            release(.forward(command, to: target))
        }
        if try state.isAwaited(record) { try answerUnlessPending(record) }
    }

    /// Stops waiting for a group that has no leader. Its transfers stay in the outbox (`docs/internals/groups.md`).
    func passOver(_ target: GroupID, through sequence: Int64) throws {
        guard group == EngineGroups.cluster else { return }
        let awaited = try state.outbox(targetGroup: target, limit: .max)
            .filter { try $0.sequence <= sequence && state.isAwaited($0) }
        guard let last = awaited.last else { return }
        try emit(GroupPassedOver(targetGroup: target, sequence: last.sequence))
        for record in awaited { try answerUnlessPending(record) }
    }

    private func answerUnlessPending(_ record: OutboxRecord) throws {
        guard let request = record.awaitingRequest, try !isPending(record.sequence) else { return }
        release(.answer(request, record.deployment.map { .deployed($0) } ?? .done))
    }

    /// Whether some group of instances has neither acknowledged this transfer nor been skipped.
    func isPending(_ sequence: Int64) throws -> Bool {
        guard group == EngineGroups.cluster else { return false }
        // The last group is reached last, so most acknowledgements need not scan all groups.
        let newest = try state.rows(OutboxRecord.self).scan(isReversed: true, limit: 4)
        if try newest.contains(where: { try $0.sequence == sequence && state.isAwaited($0) }) { return true }
        return try state.instanceGroups().contains { target in
            // A new group's transfer with the same sequence is unrelated, and no request waits for it.
            guard let record = try state.outboxRecord(targetGroup: target, sequence: sequence) else { return false }
            return try state.isAwaited(record)
        }
    }
}
