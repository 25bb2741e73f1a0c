import BackupCore
import Basics
import Node
import ProcessEngine
import Records
import StateMachine

/// The engine's part in spreading instances over several groups.
struct EngineCoordinator: GroupCoordinator {
    func changeLayout(_ layout: ClusterLayoutRecord) -> Command { .changeLayout(layout) }
    func moveSlots(_ move: SlotMove) -> Command { .moveSlots(move) }
    func retireGroup(_ group: GroupID) -> Command { .retireGroup(group) }
    func passOver(_ group: GroupID, through sequence: Int64) -> InternalCommand { .passOver(group, through: sequence) }

    func openLinks(in state: any GroupState) throws -> [(link: GroupLinkRecord, oldest: Int64)] {
        try state.openLinks()
    }

    func isRedirection(_ answer: Answer) -> Bool { answer.as(Answer.Redirection.self) != nil }

    func follow(
        _ redirection: Answer,
        from origin: GroupID,
        timeout: Duration,
        ask: (GroupID, Duration) async -> RequestOutcome
    ) async -> RequestOutcome {
        guard var redirection = redirection.as(Answer.Redirection.self) else { return .answered(redirection) }
        let deadline = ContinuousClock.now + timeout
        var trail = RedirectionTrail(from: origin)
        while !Task.isCancelled, ContinuousClock.now < deadline {
            switch trail.step(after: redirection) {
            case .answer(let answer): return .answered(answer)
            case .ask(let group, let pause):
                if pause > 0 { try? await Task.sleep(for: .milliseconds(pause)) }
                let rest = ContinuousClock.now.duration(to: deadline)
                guard rest > .zero, !Task.isCancelled else { continue }
                let outcome = await ask(group, rest)
                guard case .answered(let answer) = outcome, let next = answer.as(Answer.Redirection.self) else {
                    return outcome
                }
                redirection = next
            }
        }
        return .refused(reason: "the slot of this request is on its way to another group; see 'thalweg cluster plan'")
    }

    func noteLinks(of group: GroupID, state: any GroupState, at index: LogIndex, in cut: inout ConsistentCut) throws {
        for record in try state.rows(GroupLinkRecord.self).scan(limit: .max) {
            var acknowledged = record.lastSent
            while try state.outboxRecord(targetGroup: record.group, sequence: acknowledged) != nil { acknowledged -= 1 }
            cut.note(.sent, record.lastSent, on: .init(from: group, to: record.group), at: index)
            cut.note(.acknowledged, acknowledged, on: .init(from: group, to: record.group), at: index)
            cut.note(.received, record.lastReceived, on: .init(from: record.group, to: group), at: index)
        }
    }

    func noteTransfer(_ event: Event, of group: GroupID, at index: LogIndex, in cut: inout ConsistentCut) {
        if let row = event.as(TransferQueued.self)?.row {
            cut.note(.sent, row.sequence, on: .init(from: group, to: row.targetGroup), at: index)
        } else if let event = event.as(TransferReceived.self) {
            cut.note(.received, event.sequence, on: .init(from: event.sourceGroup, to: group), at: index)
        } else if let event = event.as(TransferAcknowledged.self) {
            cut.note(.acknowledged, event.sequence, on: .init(from: group, to: event.targetGroup), at: index)
        }
    }

    func repairSlots(in states: [GroupID: any GroupState]) throws { try SlotRepair.apply(to: states) }
}
