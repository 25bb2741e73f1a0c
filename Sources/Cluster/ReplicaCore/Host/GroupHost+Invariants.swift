import Basics
import RaftCore
import StateMachine

extension GroupHost {
    /// Checks what must hold between any two inputs, also for the replica. Called by the simulator after each of them.
    ///
    /// - Returns: one sentence per violation; none when all is well.
    package func checkInvariants() -> [String] {
        var violations = replica.checkInvariants()
        func expect(_ condition: Bool, _ sentence: @autoclosure () -> String) {
            if !condition { violations.append("host of group \(replica.group) at \(replica.raft.id): \(sentence())") }
        }
        expect(!log.isWriting || !log.isEmpty, "nothing is being written")
        expect(log.isEmpty || log.isWriting || log.retryTime != nil, "work for the log is forgotten")
        expect(log.retryTime == nil || !log.isEmpty, "the log waits for space without need")
        expect(nextTick <= now + timing.tick || nextTick == replica.sleep.end, "the next tick is too far away")
        expect(nextSurvey <= now + timing.survey, "the next look at the log is too far away")
        expect(lastRest <= now || replica.isAlone || lastRest - now < 1 << 40, "the host rested in the future")
        expect(fetched == nil || replica.damage != nil, "a state was fetched for a sound one")
        expect(hasLostLeadership || !replica.hasOrphans || replica.role == .leader, "callers of orphans are forgotten")
        return violations
    }
}
