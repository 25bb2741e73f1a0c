import JSON
import ProcessKit

/// The faults of a running cluster, which its nodes do to themselves (`docs/internals/testing.md`).
extension FaultInjector {
    /// How long a channel may take, with retries, and a switch-over, in seconds.
    private static let deliveryLimit = 30.0
    private static let switchLimit = 600.0

    func perform(_ plan: FaultPlan, _ targets: [Int], in rehearsal: Rehearsal, _ record: inout FaultRecord) throws {
        switch plan.kind {
        case .kill: try self.takeAway(targets[0], by: "crash", plan, rehearsal, &record)
        case .pause where rehearsal.cluster.silencesItself(plan):
            try self.takeAway(targets[0], by: "silence", plan, rehearsal, &record)
        case .pause:
            for node in targets {
                _ = try rehearsal.inject("outside", seconds: plan.lasting, at: node)
            }
            try self.pause(plan, targets, &record)
        case .rollingRestart: try self.restartInTurn(rehearsal, &record)
        case .switchOver: try self.switchAndReturn(plan, rehearsal, &record)
        case .transfer: try self.transfer(&record)
        default: throw DrillFailure("A running cluster does not allow '\(plan.kind.rawValue)'")
        }
    }

    /// When the node's program started; empty if it does not respond.
    private func startTime(of node: Int) -> String {
        self.cluster.ask("/thalweg/v1/nodes/\(self.cluster.member(node).id)", of: node).text("startedAt")
    }

    // MARK: One node

    private func takeAway(
        _ node: Int,
        by fault: String,
        _ plan: FaultPlan,
        _ rehearsal: Rehearsal,
        _ record: inout FaultRecord
    ) throws {
        let name = self.cluster.name(node)
        let started = self.startTime(of: node)
        let alarm = try rehearsal.inject(fault, seconds: plan.lasting, at: node)
        // The node acts a moment after its response. Commands that it serves until then must not count as recovery.
        let onset = waitFor(seconds: 10, every: 0.002) { () -> Double? in
            let asked = self.stopwatch.seconds
            return self.answers(node, seconds: 0.8) ? nil : asked
        }
        guard let onset else { throw DrillFailure("\(name) has accepted the fault, but keeps responding") }
        self.begin(&record, at: onset)
        let id = alarm.text("alarmId")
        let isRaised = waitFor(seconds: onset + plan.lasting - self.stopwatch.seconds, every: 0.05) {
            self.alarm(id, seenWithout: node)?["present"].boolValue == true ? true : nil
        }
        if isRaised == true { record.detection = self.stopwatch.seconds - onset }
        self.last(onset + plan.lasting - self.stopwatch.seconds)
        // Also after Ctrl-C, the fault lasts for as long as the node was told.
        _ = waitFor(seconds: plan.lasting, every: 0.05) { self.answers(node, seconds: 1) ? true : nil }
        try self.awaitReturn([node], &record)
        let now = self.startTime(of: node)
        record.prove("\(name) stopped responding, and came back by itself", true)
        if fault == "crash" {
            record.prove("its program restarted at \(now)", !now.isEmpty && now != started)
        } else {
            record.prove("its program has run since \(started)", now == started)
        }
        guard self.checksAlarms else { return }
        let channels = (alarm["channels"].arrayValue ?? []).compactMap(\.stringValue)
        record.alarm =
            isRaised == true
            ? self.delivery(of: id, to: channels, without: node, rehearsal)
            : FaultRecord.Proof("\(id) was not raised within \(Figures.seconds(plan.lasting))", holds: false)
    }

    private func alarm(_ id: String, seenWithout node: Int) -> JSONValue? {
        let witness = (node + 1) % self.nodes
        return self.cluster.ask("/thalweg/v1/alarms?all=true", of: witness).items.first { $0.text("id") == id }
    }

    private func delivery(of id: String, to channels: [String], without node: Int, _ rehearsal: Rehearsal)
        -> FaultRecord.Proof
    {
        guard !channels.isEmpty else {
            return rehearsal.cluster.hasAlarmChannels
                ? FaultRecord.Proof("\(id) was raised, but no channel takes it", holds: false)
                : FaultRecord.Proof("\(id) was raised; the cluster has no channel, so nobody was told", holds: true)
        }
        var alarm = JSONValue.null
        var missing = channels
        _ = waitFor(seconds: Self.deliveryLimit, every: 0.1) { () -> Bool? in
            alarm = self.alarm(id, seenWithout: node) ?? alarm
            missing.removeAll { alarm["notified"].arrayValue?.contains(.string($0)) == true }
            return missing.isEmpty || alarm.text("state") == "silenced" || self.isAborted.value ? true : nil
        }
        guard missing.isEmpty else {
            let text = "\(id) is \(alarm.text("state")), but was not delivered to \(missing.joined(separator: ", "))"
            return FaultRecord.Proof(text, holds: false)
        }
        let text = "\(id) was delivered to \(channels.joined(separator: ", "))"
        return FaultRecord.Proof(text, holds: alarm["drill"].boolValue == true)
    }

    // MARK: All nodes

    private func restartInTurn(_ rehearsal: Rehearsal, _ record: inout FaultRecord) throws {
        record.nodes = Array(0..<self.nodes)
        record.target = "all nodes, one after the other"
        self.begin(&record)
        for node in 0..<self.nodes where !self.isAborted.value {
            try rehearsal.cluster.awaitHealth(seconds: Self.returnLimit)
            let name = self.cluster.name(node)
            let started = self.startTime(of: node)
            self.note("rolling-restart: \(name)")
            _ = try rehearsal.inject("restart", at: node)
            let restarted = waitFor(seconds: Self.returnLimit, every: 0.1) { () -> String? in
                let now = self.startTime(of: node)
                return now.isEmpty || now == started ? nil : now
            }
            guard let restarted else { throw DrillFailure("\(name) has not started again") }
            record.prove("\(name) restarted at \(restarted)", true)
            try self.awaitReturn([node], &record)
        }
    }

    /// If this fails or the drill dies, the cluster switches back by itself.
    private func switchAndReturn(_ plan: FaultPlan, _ rehearsal: Rehearsal, _ record: inout FaultRecord) throws {
        let members = rehearsal.cluster.members
        let main = members.filter(\.isVoter)
        let standby = rehearsal.cluster.standby
        let home = members.map(\.id).filter { !standby.map(\.id).contains($0) }
        _ = try rehearsal.inject("switch-over", at: 0)
        self.begin(&record)
        let away = try self.moveVotes(to: standby, &record)
        record.prove("the voters were nodes \(away)", !away.isEmpty && away.allSatisfy(standby.map(\.id).contains))
        self.last(plan.lasting)
        try rehearsal.cluster.awaitHealth(seconds: Self.switchLimit)
        let back = try self.moveVotes(to: main, &record)
        record.prove("the voters are nodes \(back) again", back.count >= main.count && back.allSatisfy(home.contains))
        try self.awaitReturn(self.cluster.present, &record)
    }

    /// - Returns: the ids of the voters afterwards.
    private func moveVotes(to members: [RunningCluster.Member], _ record: inout FaultRecord) throws -> [Int] {
        let sites = Set(members.compactMap(\.site)).sorted()
        let began = self.stopwatch.seconds
        let body = JSONValue(members: ["sites": .array(sites.map { .string($0) })])
        let address = members[0].address
        let names = sites.joined(separator: " and ")
        let reply = waitFor(seconds: Self.switchLimit, every: 0.5) { () -> HTTPReply? in
            let request = HTTPRequest.post("/thalweg/v1/cluster/placement/switch-over", body)
            guard let reply = try? HTTPConnection.send(request, to: address, timeoutSeconds: 120) else { return nil }
            return reply.status >= 503 || reply.json.text("title") == "NOT_CAUGHT_UP" ? nil : reply
        }
        guard reply?.isSuccess == true else {
            throw DrillFailure("The switch-over to \(names) has failed: \(reply?.problem ?? "it takes too long")")
        }
        let text = "switched over to \(names) in \(Figures.milliseconds(self.stopwatch.seconds - began))"
        record.prove(text, true)
        self.note(text)
        let voters = try HTTPConnection.send(.get("/thalweg/v1/cluster/members"), to: address).json.items
        return voters.filter { $0.text("role") == "voter" }.compactMap { $0.integer("nodeId").map(Int.init) }
    }
}
