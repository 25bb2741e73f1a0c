import RaftCore
import StateMachine

extension Requests {
    /// Checks what must hold between any two inputs. Called by the simulator after each of them.
    ///
    /// - Returns: one sentence per violation; none when all is well.
    package func checkInvariants() -> [String] {
        var violations: [String] = []
        func expect(_ condition: Bool, _ sentence: @autoclosure () -> String) {
            if !condition { violations.append("requests of group \(group) at \(node): \(sentence())") }
        }
        checkCalls(expect)
        checkWaiting(expect)
        checkTransfers(expect)
        for source in ReadSource.allCases { questions[source]?.checkInvariants(expect) }
        for lane in RequestLane.allCases { lanes[lane].checkInvariants(expect) }
        expect(!reach.connected.contains(node), "the node counts as connected with itself")
        let hasCallers = !calls.isEmpty || !remoteCallers.isEmpty || !leaderTransfers.isEmpty
        expect(!isStopped || !hasCallers, "somebody waits at a node that stops")
        expect(!isAlone || remoteCallers.isEmpty, "a node that is alone has callers of other nodes")
        return violations
    }

    private func checkCalls(_ expect: (Bool, @autoclosure () -> String) -> Void) {
        expect(looking.isSubset(of: calls.keys), "somebody looks for a leader who does not call")
        for (caller, call) in calls {
            expect(remoteCallers[caller] == nil, "\(caller) is a caller of this node and of another")
            expect(call.deadline >= call.begun, "call \(caller) was over before it began")
            expect(nextDeadline <= call.deadline, "nobody looks at the deadline of call \(caller)")
            expect(call.waitsUntil ?? call.begun <= call.deadline, "call \(caller) waits for jobs beyond its deadline")
            expect(call.uncertainties < Self.uncertaintyLimit, "call \(caller) goes to a third leader")
            expect(call.uncertainties == 0 || call.uncertainty != nil, "call \(caller) forgot what is uncertain")
            let isOpen = lanes[call.id.lane].isOpen(call.id)
            expect(isOpen || call.id.lane == .client, "the name of call \(caller) counts as ended")
            switch call.place {
            case .looking: expect(looking.contains(caller), "nobody looks for a leader for call \(caller)")
            case .here:
                let isWaiting = waiting[call.id]?.callers.contains(caller) ?? false
                expect(isWaiting, "call \(caller) waits for nothing")
            case .away(let forwardID, let target):
                expect(target != node, "call \(caller) is on its way to its own node")
                expect(forwardID <= lastForwardID, "the forwarding of call \(caller) never began")
                expect(!isAlone, "a call leaves a node that is alone")
            }
            expect(call.place == .looking || !looking.contains(caller), "call \(caller) looks, and was sent")
        }
    }

    private func checkTransfers(_ expect: (Bool, @autoclosure () -> String) -> Void) {
        expect(!isAlone || leaderTransfers.isEmpty, "somebody wants another leader of a node that is alone")
        for (caller, leaderTransfer) in leaderTransfers {
            expect(
                calls[caller] == nil && remoteCallers[caller] == nil,
                "\(caller) waits for a leader and for an answer"
            )
            expect(
                lanes[leaderTransfer.id.lane].isOpen(leaderTransfer.id),
                "the name of transfer \(caller) counts as ended"
            )
            expect(leader == nil || leader == leaderTransfer.told, "the leader was not told of transfer \(caller)")
            expect(leaderTransfer.forwardID ?? 0 <= lastForwardID, "the forwarding of transfer \(caller) never began")
        }
    }

    private func checkWaiting(_ expect: (Bool, @autoclosure () -> String) -> Void) {
        for (caller, remoteCaller) in remoteCallers {
            expect(
                nextDeadline <= remoteCaller.deadline,
                "nobody looks at the deadline of another node's request, \(caller)"
            )
            let isWaiting = waiting[remoteCaller.id]?.callers.contains(caller) ?? false
            expect(isWaiting, "another node's request, \(caller), waits for nothing")
        }
        for (id, found) in waiting {
            expect(!found.callers.isEmpty, "\(id) is waited for by nobody")
            expect(Set(found.callers).count == found.callers.count, "somebody waits twice for \(id)")
            for caller in found.callers {
                let isKnown =
                    calls[caller].map { $0.id == id && $0.place == .here } ?? (remoteCallers[caller]?.id == id)
                expect(isKnown, "\(caller) waits for \(id) and is not known to")
            }
        }
    }
}
