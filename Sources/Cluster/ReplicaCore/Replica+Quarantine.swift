import RaftCore
import StateMachine

/// Quarantine: stops the repeated execution of items that hit an internal error, crash the process or never end.
extension Replica {
    /// Queues the quarantine of items that crashed a process, ahead of everything else.
    func queuePoisons() throws {
        guard poisons.hasUnqueued else { return }
        let settled = try poisons.queueAll { mark, reason in
            // No command means that the item is gone or already quarantined.
            guard let command = try machine.quarantine(mark, reason: reason, in: state) else { return false }
            queue.putBack(.scheduled(command))
            return true
        }
        for mark in settled { settle(mark) }
    }

    private func settle(_ mark: ExecutionMark) {
        guard mark.kind != .none else { return }
        poisons.remove(mark)
        actions.append(.settled(mark))
    }

    /// Quarantines a command that cannot be executed. Its instance shows an incident.
    func quarantine(_ command: InternalCommand, _ fault: ExecutionFault) throws {
        note(fault)
        background.suspend(command)
        if let last = try machine.quarantine(command.content.mark, reason: fault.description, in: state) {
            queue.appendUrgent(.scheduled(last))
        }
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
                background.noteLifted(subject)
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
