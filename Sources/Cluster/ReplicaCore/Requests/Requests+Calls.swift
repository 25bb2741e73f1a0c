import Basics
import RaftCore
import StateMachine

/// The path of a local caller's request to the current leader, and back.
extension Requests {
    mutating func begin(_ caller: Caller, _ operation: LeaderRequest, key: String?, waits: Int64?, timeout: Int64) {
        precondition(calls[caller] == nil && remoteCallers[caller] == nil, "caller \(caller) waits already")
        guard !isStopped else { return act(.answer(caller, .refused(reason: Self.stopping))) }
        let id = name(operation, key)
        if case .transferLeadership(let target) = operation {
            return requestTransfer(caller, id, for: target, deadline: now + clamped(timeout))
        }
        let waits = waits.map(clamped)
        let call = Call(
            id: id,
            operation: operation,
            begun: now,
            deadline: now + clamped(timeout) + (waits ?? 0),
            waitsUntil: waits.map { now + $0 }
        )
        calls[caller] = call
        nextDeadline = min(nextDeadline, call.deadline)
        proceed(caller)
    }

    private static let stopping = "the server is stopping"

    /// Assigns the request id: from its idempotency key, or else a number. In a cluster it may have to be sent again; a
    /// single server never retries.
    private mutating func name(_ operation: LeaderRequest, _ key: String?) -> RequestID {
        if let key, case .command(let command) = operation { return .client(tenantID: command.tenantID, key: key) }
        return lanes.begin(in: isAlone ? .local : operation.lane)
    }

    /// Advances a call as far as is possible now.
    private mutating func proceed(_ caller: Caller) {
        guard let call = calls[caller] else { return }
        if call.deadline <= now { return giveUp(caller) }
        if let conflict { return conclude(caller, .refused(reason: conflict)) }
        if let trouble, isAlone || leader == node { return conclude(caller, .refused(reason: trouble)) }
        guard let leader else {
            if isAlone { return end(caller, .refused(reason: "group \(group) has no leader at this moment")) }
            // An election takes a second or two; without a quorum there is nothing to wait for.
            let isHopeless = now - call.begun > Self.quorumPatience && !reach.hasQuorum(members)
            if isHopeless, !call.isOrphan { giveUp(caller) } else { park(caller) }
            return
        }
        if !looking.isEmpty { looking.remove(caller) }
        let lowestOpen = call.id.lane == .client ? 0 : lanes[call.id.lane].lowestOpen
        let forwarded = ForwardedLeaderRequest(
            id: call.id,
            operation: call.operation,
            lowestOpen: lowestOpen,
            waits: call.waitsUntil.map { max(0, $0 - now) },
            timeout: call.deadline - now
        )
        guard leader != node else {
            calls[caller]?.place = .here
            return wait(caller, forwarded, waitsUntil: call.waitsUntil)
        }
        lastForwardID += 1
        calls[caller]?.place = .away(forwardID: lastForwardID, to: leader)
        act(.forward(caller, forwardID: lastForwardID, to: leader, forwarded))
    }

    /// Parks the call until a new leader is known, or until the next tick.
    private mutating func park(_ caller: Caller) {
        calls[caller]?.place = .looking
        looking.insert(caller)
    }

    mutating func retryParked() {
        guard !looking.isEmpty else { return }
        for caller in looking.sorted() { proceed(caller) }
    }

    mutating func update(_ leader: NodeID?, _ members: ClusterConfiguration) {
        let isOther = leader != self.leader
        self.leader = leader
        self.members = members
        if isOther {
            recallTime = leader == nil ? .max : now + Self.formerLeaderPatience
            retryParked()
            if leader != nil { resumeReads() }
        }
        advanceTransfers()
    }

    /// Withdraws calls from a former leader whose host may be silent, since its connection takes seconds to time out. A
    /// call that may not be retried has nothing to gain, and keeps waiting.
    mutating func recall() {
        recallTime = .max
        for (caller, call) in calls.sorted(by: { $0.key < $1.key }) {
            guard case .away(_, let node) = call.place, node != leader, call.uncertainties + 1 < Self.uncertaintyLimit
            else { continue }
            act(.withdraw(caller))
            conclude(caller, .unknown(reason: "node \(node) lost the lead and did not answer"))
        }
    }

    // MARK: Answers

    mutating func returned(_ caller: Caller, _ forwardID: UInt64, _ outcome: RequestOutcome) {
        if leaderTransfers[caller] != nil { return heard(caller, forwardID, outcome) }
        guard case .away(forwardID: forwardID, to: _)? = calls[caller]?.place else { return }
        conclude(caller, outcome)
    }

    /// Handles the outcome of one attempt: ends the call, or retries.
    mutating func conclude(_ caller: Caller, _ outcome: RequestOutcome) {
        guard let call = calls[caller] else { return }
        switch outcome {
        case .misdirected(let reason):
            guard !isAlone, !call.isOrphan || call.uncertainty != nil else {
                return end(caller, .refused(reason: reason))
            }
            calls[caller]?.lastReason = reason
            park(caller)
            if call.deadline <= now { giveUp(caller) }
        case .unknown(let reason, let instance):
            guard !isAlone else { return end(caller, outcome) }
            var uncertainty = Uncertainty(reason: reason, instance: instance ?? call.uncertainty?.instance)
            if case .away(_, let node) = call.place { uncertainty.leader = node }
            calls[caller]?.uncertainty = uncertainty
            // A request that only awaits a known instance may be repeated any number of times. So may a poll at one
            // leader, whose two connections fail one after the other when a link is cut.
            let isSameLeader = uncertainty.leader != nil && uncertainty.leader == call.uncertainty?.leader
            let isFree = instance != nil || call.mayHoldJobs && isSameLeader
            let uncertainties = call.uncertainties + (isFree ? 0 : 1)
            calls[caller]?.uncertainties = uncertainties
            if uncertainties >= Self.uncertaintyLimit { return end(caller, uncertainty.outcome) }
            park(caller)
            if call.deadline <= now { endUnanswered(caller, uncertainty.outcome) }
        // Only the last attempt is known not to have been executed.
        case .refused:
            park(caller)
            endUnanswered(caller, call.uncertainty?.outcome ?? outcome)
        case .answered, .failed, .impossible, .tooEarly: end(caller, outcome)
        }
    }

    private mutating func end(_ caller: Caller, _ outcome: RequestOutcome) {
        guard let call = calls.removeValue(forKey: caller) else { return }
        if !looking.isEmpty { looking.remove(caller) }
        lanes.end(call.id)
        guard call.isOrphan else { return act(.answer(caller, outcome)) }
        if case .answered(let answer) = outcome { for command in answer.takingBack { pass(command) } }
    }

    /// Ends a call for which no leader was found, or whose caller has left.
    mutating func giveUp(_ caller: Caller) {
        guard let call = calls[caller] else { return }
        let emptyAnswer = call.operation.emptyAnswer
        switch call.place {
        case .looking:
            let detail = call.lastReason.map { " (\($0))" } ?? ""
            let reason = reach.noQuorumReason(group: group, members) + detail
            endUnanswered(caller, call.uncertainty?.outcome ?? .refused(reason: reason))
        case .here:
            let instance = stopWaiting(caller, for: call.id)
            park(caller)
            endUnanswered(caller, Self.farewell(emptyAnswer, instance ?? call.uncertainty?.instance))
        case .away:
            // The leader may have handed out jobs, which a watch never takes.
            let answer = call.operation.isWatch ? emptyAnswer : nil
            endUnanswered(caller, Self.farewell(answer, call.uncertainty?.instance))
        }
    }

    /// Handles a call's deadline.
    mutating func expire(_ caller: Caller) {
        guard let call = calls[caller] else { return }
        switch call.place {
        case .looking: giveUp(caller)
        case .here:
            let instance = stopWaiting(caller, for: call.id)
            conclude(caller, .unknown(reason: Self.tooLate, instance: instance))
        case .away(_, let node):
            let reason = "node \(node) did not answer in time"
            endUnanswered(caller, .unknown(reason: reason, instance: call.uncertainty?.instance))
        }
    }

    /// Responds to a caller whose call is parked or forwarded. Jobs that it may have activated would be stuck until
    /// their time-out, so such a call goes on until a leader has answered it.
    private mutating func endUnanswered(_ caller: Caller, _ outcome: RequestOutcome) {
        guard var call = calls[caller] else { return }
        guard call.mayHoldJobs, !call.isOrphan else {
            if case .away = call.place { act(.withdraw(caller)) }
            return end(caller, outcome)
        }
        if case .away(_, let node) = call.place {
            // A dismissed request is answered without a look at its receipt, which an earlier attempt may have left.
            act(call.uncertainty == nil ? .dismiss(call.id, at: node) : .withdraw(caller))
        }
        act(.answer(caller, outcome))
        call.isOrphan = true
        call.waitsUntil = nil
        call.deadline = max(call.deadline, now + Self.orphanPatience)
        calls[caller] = call
        if call.uncertainty != nil { park(caller) }
        nextDeadline = min(nextDeadline, call.deadline)
    }

    /// Ends a call because the node is stopping.
    mutating func abort(_ caller: Caller, _ reason: String) {
        guard let call = calls[caller] else { return }
        if case .away = call.place { act(.withdraw(caller)) }
        let unsent = call.place == .looking ? RequestOutcome.refused(reason: Self.stopping) : .unknown(reason: reason)
        end(caller, call.uncertainty?.outcome ?? unsent)
    }
}

extension Requests.Call {
    /// Whether a leader may have handed out something for it that only this node can ask for again. A client with an
    /// idempotency key can do that itself.
    var mayHoldJobs: Bool {
        guard id.lane != .client, id.lane != .local, operation.emptyAnswer != nil else { return false }
        return uncertainty != nil || place != .looking
    }

    /// When the call times out. A remote leader gets a grace period for its final response.
    var end: WallTime {
        if case .away = place { deadline + Requests.lastWordPatience } else { deadline }
    }
}
