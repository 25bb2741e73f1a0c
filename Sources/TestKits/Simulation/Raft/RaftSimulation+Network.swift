import Basics
import RaftCore

/// The network between the servers.
extension RaftSimulation {
    mutating func draw(_ range: ClosedRange<Int>) -> Int {
        range.lowerBound + self.random.next(below: range.count)
    }

    private func chance(_ random: inout SplitMix64, _ thousandths: Int) -> Bool {
        !self.isHealing && random.next(below: 1_000) < thousandths
    }

    mutating func send(_ message: RaftMessage) {
        self.report.messages += 1
        self.checker.sent(message)
        // Such a world would hardly advance, and so never end.
        if self.queue.count > 20_000, !self.hasViolation { self.checker.report("liveness: a storm of messages") }
        if self.chance(&self.random, self.options.lossChance) || self.isCut(message) {
            self.report.count(.loss)
            if case .snapshot = message.body { self.queue.plan(.snapshotLost(message), at: self.now + 1) }
            return
        }
        if self.links != nil {
            guard let arrival = self.links?.arrival(of: message, now: self.now) else { return self.report.count(.loss) }
            return self.queue.plan(.deliver(message), at: arrival)
        }
        var delay = self.draw(self.options.latency)
        if self.chance(&self.random, self.options.longDelayChance) {
            // Longer than several elections, so responses of an earlier term arrive in a later one.
            self.report.count(.longDelay)
            delay += self.random.next(below: 3_000)
        }
        self.queue.plan(.deliver(message), at: self.now + delay)
        if self.chance(&self.random, self.options.duplicateChance) {
            self.report.count(.duplication)
            self.queue.plan(.deliver(message), at: self.now + 10 * self.draw(self.options.latency))
        }
    }

    /// The sender of a snapshot learns how the transfer ended.
    mutating func reportTransfer(of message: RaftMessage, succeeded: Bool) {
        guard case .snapshot = message.body else { return }
        self.with(message.from) { $0.reportSnapshot(to: message.to, succeeded: succeeded) }
    }

    private func isCut(_ message: RaftMessage) -> Bool { self.cuts.contains([message.from, message.to]) }

    mutating func deliver(_ message: RaftMessage) {
        self.trace.add(message.from.rawValue << 32 | message.to.rawValue)
        self.trace.add(message.term.rawValue)
        let isReachable = !self.isCut(message) && self.replicas[self.position(message.to)].node != nil
        self.reportTransfer(of: message, succeeded: isReachable)
        guard isReachable else { return }
        if case .snapshot(let snapshot) = message.body, self.lineage != nil,
            var trial = self.replicas[self.position(message.to)].node
        {
            let commit = trial.commitIndex
            trial.step(message)
            if trial.commitIndex != commit { self.checkReplacement(by: snapshot, in: message) }
        }
        if let plants = self.replicas[self.position(message.to)].plants {
            if self.options.defects.contains(.truncatesOnMatch) { self.truncate(by: message) }
            self.with(message.to) { plants.step(&$0, message) }
        } else {
            self.with(message.to) { $0.step(message) }
        }
        if let node = self.replicas[self.position(message.to)].node {
            self.trace.add(node.commitIndex.rawValue)
            self.trace.add(node.lastIndex.rawValue)
        }
    }

    /// The planted defect of a follower that replaces its log from a request's first entry on, even where they match.
    /// The node starts again, since nothing else makes it read its log anew.
    private mutating func truncate(by message: RaftMessage) {
        let replica = self.replicas[self.position(message.to)]
        guard case .appendRequest(let request) = message.body, let last = request.entries.last, let node = replica.node,
            message.term == node.term, request.previous.index >= node.commitIndex, replica.appendQueue.isEmpty,
            last.index < replica.storage.lastIndex, node.entryTerm(at: last.index) == last.term
        else { return }
        replica.storage.append(request.entries)
        self.replicas[self.position(message.to)].crash(survivingWork: 0)
        self.start(message.to)
    }
}
