import RaftCore
import StateMachine

/// How something is kept from being executed again and again: what failed by a fault of ours, what ended processes, and
/// what would never end.
extension Replica {
    /// What ended processes is kept from being executed again, before anything else is.
    func queuePoisons() throws {
        guard poisons.contains(where: { !$0.isQueued }) else { return }
        var settled: [ExecutionMark] = []
        for position in poisons.indices where !poisons[position].isQueued {
            let poison = poisons[position]
            // Without a command it is gone, or put aside.
            guard let command = try machine.quarantine(poison.mark, reason: poison.reason, in: state) else {
                settled.append(poison.mark)
                continue
            }
            poisons[position].isQueued = true
            queue.putBack(.scheduled(command))
        }
        for mark in settled { settle(mark) }
    }

    private func settle(_ mark: ExecutionMark) {
        guard mark.kind != .none else { return }
        poisons.removeAll { $0.mark == mark }
        actions.append(.settled(mark))
    }

    /// What cannot be executed is not tried again and again; its instance shows an incident.
    func quarantine(_ command: InternalCommand, _ fault: ExecutionFault) throws {
        note(fault)
        suspend(command)
        if let last = try machine.quarantine(command.content.mark, reason: fault.description, in: state) {
            queue.appendUrgent(.scheduled(last))
        }
    }

    func suspend(_ command: InternalCommand) {
        if let suspended = command.content.suspended { self.suspended.insert(suspended) }
    }

    /// Committed events changed what is quarantined: what was put aside may be tried again, and everybody who counts
    /// crashes is told. Or they raised the feature level. Not before they are committed, since a rollback would not
    /// bring any of it back.
    func take(_ notices: [MachineNotice]) throws {
        var isChanged = false
        for notice in notices {
            switch notice {
            case .quarantined(let record):
                isChanged = true
                settle(record.mark)
                if raft.role == .leader { actions.append(.report(.quarantined(record))) }
            case .lifted(let subject):
                isChanged = true
                suspended.removeAll()
                if let payer = machine.payer(ofSubject: subject) { budget.forget(payer) }
            case .featureLevel(let level): featureLevel = max(featureLevel, level)
            }
        }
        if isChanged { try showQuarantines() }
    }

    func showQuarantines() throws {
        areQuarantinesDue = hasOpenBatch
        guard !hasOpenBatch else { return }
        actions.append(.quarantinesChanged(try state.quarantines(limit: limits.shownQuarantines)))
    }
}
