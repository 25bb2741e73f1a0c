import RaftCore
import StateMachine

/// Quarantine: stops the repeated execution of items that hit an internal error, crash the process or never end.
extension Replica {
    /// Queues the quarantine of items that crashed a process, ahead of everything else.
    func queuePoisons() throws {
        guard poisons.contains(where: { !$0.isQueued }) else { return }
        var settled: [ExecutionMark] = []
        for position in poisons.indices where !poisons[position].isQueued {
            let poison = poisons[position]
            // No command means that the item is gone or already quarantined.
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

    /// Quarantines a command that cannot be executed. Its instance shows an incident.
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

    /// Handles committed changes to quarantines and to the feature level: retries suspended commands and clears crash
    /// marks. Must wait for the commit, since a rollback could not undo these effects.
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
