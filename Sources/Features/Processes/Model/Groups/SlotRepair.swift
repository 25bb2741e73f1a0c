package import Basics
import Records

/// Gives every slot exactly one group again after a recovery has lost transfers, which may include a handover
/// (`docs/internals/backups.md`). The highest epoch that any group knows wins.
package struct SlotRepair {
    private var newest: SlotTable?
    /// The slots that some group is still giving away.
    private var moving: [Range<Int>] = []
    /// Handovers that have yet to arrive, after their rows.
    private var awaited: [SlotRun] = []
    /// Slots that are copied anew. They stay where they are, though a third group may have heard of a lost hand-over.
    private var copying: [Range<Int>] = []
    /// The points from which moves resume.
    private var resumed: [GroupID: SlotMoveRecord] = [:]

    /// Changes the states, each of which must be in a transaction.
    ///
    /// - Parameter states: of all groups, with the numbers of lost transfers skipped.
    package static func apply(to states: [GroupID: any GroupState]) throws {
        let ordered = states.sorted { $0.key < $1.key }
        var repair = SlotRepair()
        for (_, state) in ordered {
            guard let table = try state.slotTable()?.slots else { continue }
            if repair.newest == nil { repair.newest = table }
            for run in table.runs { repair.newest?.learn(run) }
        }
        for (group, _) in ordered { try repair.noteMove(of: group, in: states) }
        for (group, state) in ordered { try repair.repair(state, of: group) }
        try restartQueues(in: states)
        for (_, state) in ordered { try repeatLookups(in: state) }
    }

    /// An instance would wait for ever for a lookup that is lost. If both are answered, the second gives back its
    /// messages.
    private static func repeatLookups(in state: any GroupState) throws {
        for lookup in try state.rows(MessageLookupRecord.self).scan(limit: .max)
        where try lookup.state == .open && state.continuation(lookup.key) == nil {
            try ContinuationStored(ContinuationRecord(turn: lookup.key)).apply(to: state)
        }
    }

    /// A queue of messages would wait for ever for an answer that is lost. Its head becomes a turn instead.
    private static func restartQueues(in states: [GroupID: any GroupState]) throws {
        let ordered = states.sorted { $0.key < $1.key }
        // Heads that will get a reply, and queues whose slot will be notified of their head.
        var (answered, told) = (Set<Key>(), Set<[IndexValue]>())
        var heads: [(row: MessageDeliveryRecord, state: any GroupState)] = []
        for (group, state) in ordered {
            for record in try state.rows(OutboxRecord.self).scan(limit: .max) {
                let received = try states[record.targetGroup]?.lastSequence(receivedFrom: group) ?? 0
                guard record.sequence > received else { continue }
                switch record.content {
                case .message(let message): answered.insert(message.deliveryKey)
                case .messageTaken(let key, _, _): answered.insert(key)
                case .slots(.change(.returned(let row), _)), .slots(.bounce(.returned(let row), _)):
                    told.insert(row.queueValues(isHeld: row.isHeld))
                default: break
                }
            }
            for input in try state.rows(PostponedInputRecord.self).scan(limit: .max) {
                if case .message(let message, _)? = input.event { answered.insert(message.deliveryKey) }
            }
            for row in try state.rows(DeferredReplyRecord.self).scan(limit: .max) {
                if case .taken(_, let delivery, _, _) = row.reply { answered.insert(delivery) }
            }
            for row in try state.rows(MessageDeliveryRecord.self).scan(limit: .max) where !row.isHeld {
                heads.append((row, state))
                if !row.isCopy { told.insert(row.queueValues(isHeld: false)) }
            }
        }
        for (row, state) in heads {
            let isUntold = row.isCopy && !told.contains(row.queueValues(isHeld: false))
            guard isUntold || (row.hasMessage && !answered.contains(row.key)) else { continue }
            try state.rows(MessageDeliveryRecord.self).put(row.turn.fromBeginning)
            try ContinuationStored(ContinuationRecord(turn: row.key)).apply(to: state)
        }
    }

    private mutating func noteMove(of group: GroupID, in states: [GroupID: any GroupState]) throws {
        guard let state = states[group] else { return }
        let present = try state.slotMove()
        guard let move = try present?.move ?? forgottenMove(of: group, in: state) else { return }
        moving.append(move.run.slots)
        if let present, !present.isCopying {
            let received = try states[move.target]?.lastSequence(receivedFrom: group) ?? 0
            let handOver = Transfer.slots(.handOver(move.result))
            let open = try state.outbox(targetGroup: move.target, limit: .max)
            if open.contains(where: { $0.sequence > received && $0.content == handOver }) {
                awaited.append(move.result)
            }
            return
        }
        // Copies may have been lost, so all are made again, unless the target serves the slots already.
        var record = SlotMoveRecord(move)
        let known = try states[move.target]?.slotTable()?.slots.runs ?? []
        if known.contains(where: { $0.epoch > move.run.epoch && $0.slots.overlaps(move.run.slots) }) {
            record.phase = .clearingMessages
        } else {
            copying.append(move.run.slots)
        }
        resumed[group] = record
    }

    /// A move that the group has made, but has lost all record of.
    private func forgottenMove(of group: GroupID, in state: any GroupState) throws -> SlotMove? {
        for own in try state.slotTable()?.slots.runs ?? [] where own.group == group {
            for run in newest?.runs ?? []
            where run.group != group && run.epoch > own.epoch && run.slots.overlaps(own.slots) {
                let slots = run.slots.clamped(to: own.slots)
                return SlotMove(SlotRun(slots, group: group, epoch: run.epoch - 1), to: run.group)
            }
        }
        return nil
    }

    private func repair(_ state: any GroupState, of group: GroupID) throws {
        // A group that is being added learns of slots later.
        guard try state.slotTable() != nil else { return }
        // Group 0 must learn of a move only when the old rows are gone, and a target only when it has the new ones.
        let untold = group == EngineGroups.cluster ? moving : awaited.filter { $0.group == group }.map(\.slots)
        var news = (newest?.runs ?? []).filter { $0.epoch > 0 }
        for range in untold + copying { news = news.flatMap { $0.parts(outside: range) } }
        for run in news { try SlotsAssigned(run).apply(to: state) }

        guard var record = resumed[group] else { return }
        // Its acknowledgement triggers the next step.
        record.sequence = try state.lastSequence(sentTo: record.move.target) + 1
        let prompt = OutboxRecord(
            targetGroup: record.move.target,
            sequence: record.sequence,
            content: .slots(.copy([]))
        )
        try TransferQueued(prompt).apply(to: state)
        try SlotMoveAdvanced(record).apply(to: state)
    }
}

extension SlotRun {
    fileprivate func parts(outside range: Range<Int>) -> [SlotRun] {
        let sides: [Range<Int>] = [0..<range.lowerBound, range.upperBound..<Slot.count]
        return sides.map { SlotRun(slots.clamped(to: $0), group: group, epoch: epoch) }.filter { !$0.slots.isEmpty }
    }
}
