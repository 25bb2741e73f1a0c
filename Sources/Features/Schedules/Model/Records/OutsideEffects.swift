import JSON
package import StateMachine

extension RunRecord {
    /// What a trigger has taken from outside in one log entry. It will not find that again after a restore.
    package static func outsideEffects(of events: [Event]) -> [String] {
        events.compactMap { event in
            if let delivery = event.as(DeliverySaved.self)?.row, delivery.claim != nil, let outcome = delivery.outcome,
                !delivery.runID.isEmpty
            {
                return "The file of run '\(delivery.runID)' was moved to \(outcome == .completed ? ".done" : ".failed")"
            }
            guard let run = event.as(RunSaved.self)?.row, run.state == .queued else { return nil }
            let details = (try? JSONParser.parse(run.variables))?.objectValue?[Triggers.variable]?.objectValue
            switch run.cause {
            case .file:
                let name = details?["name"]?.stringValue ?? run.runID
                let path = details?["path"]?.stringValue.map { ", as '\($0)'" } ?? ""
                return "Schedule '\(run.scheduleName)' took the file '\(name)'\(path)"
            case .mailbox: return "Schedule '\(run.scheduleName)' took a mail, for run '\(run.runID)'"
            case .webhook, .message, .plugin:
                return "Schedule '\(run.scheduleName)' accepted a delivery, for run '\(run.runID)'"
            default: return nil
            }
        }
    }
}
