import Basics
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import Simulation
import StateStore

/// The network between nodes, and snapshot transfers.
extension NodeWorld {
    /// The duration of a snapshot transfer.
    private static let transferTime = 5...400
    /// How long it takes to create a snapshot, not counting the wait for the event stream.
    private static let makingTime = 5...300

    func isCut(_ from: NodeID, _ to: NodeID) -> Bool { self.cuts.contains(Link(from: from, to: to)) }

    /// Sends a Raft message, which may be lost, delayed, duplicated or reordered.
    func send(_ message: RaftMessage) {
        self.count(\.messages)
        if self.chance(self.lossChance) || self.isCut(message.from, message.to) {
            self.count(.loss)
            self.noticeLoss(message)
            return
        }
        let delay = self.draw(self.options.latency)
        self.plan(after: delay) { [unowned self] in self.deliver(message) }
        if self.chance(self.duplicateChance) {
            self.count(.duplication)
            let later = 10 * self.draw(self.options.latency)
            self.plan(after: later) { [unowned self] in self.deliver(message) }
        }
    }

    /// A sender learns now and then that its connection is broken.
    private func noticeLoss(_ message: RaftMessage) {
        guard self.random.next(below: 4) == 0 else { return }
        let sender = self.host(message.from)
        self.plan(on: sender, after: self.draw(self.options.latency)) { [unowned self] in
            guard let group = sender.group(message.group) else { return }
            self.step(sender, group, [.unreachable(message.to)])
        }
    }

    private func deliver(_ message: RaftMessage) {
        let target = self.host(message.to)
        guard target.isUp, !self.isCut(message.from, message.to) else {
            self.count(.loss)
            return
        }
        // A paused process finds its messages when it runs again.
        self.plan(on: target, after: 0) { [unowned self] in
            guard let group = target.group(message.group) else { return }
            self.note(message.from.rawValue << 32 | message.to.rawValue)
            if case .snapshot = message.body { return self.offered(message, to: group) }
            self.step(target, group, [.received(message)])
        }
    }

    /// Sends something over its own connection, so it is delayed or lost as a whole.
    ///
    /// - Parameter lost: called if it does not arrive.
    func carry(from: NodeID, to: NodeID, lost: @escaping () -> Void = {}, _ body: @escaping () -> Void) {
        if from == to {
            self.plan(after: 0, body)
            return
        }
        if self.chance(self.lossChance) || self.isCut(from, to) {
            self.plan(after: self.draw(self.options.latency), lost)
            return
        }
        self.plan(after: self.draw(self.options.latency)) { [unowned self] in
            if self.isCut(from, to) || !self.host(to).isUp { lost() } else { body() }
        }
    }

    // MARK: Snapshots

    /// Lets the event stream catch up with the state.
    ///
    /// - Returns: false when the log cannot be read now.
    func hasWholeStream(_ group: HostedGroup) -> Bool {
        if self.options.has(.gapInEventStream) { return true }
        return (try? self.copyStream(group, through: group.state.position.appliedIndex)) != nil
    }

    /// The snapshot to offer to a member that needs at least this entry; nil while it is being created.
    func snapshot(of group: HostedGroup, atLeast index: LogIndex) -> Snapshot? {
        let action = group.departure.asked(
            atLeast: index,
            durable: group.state.durableAppliedIndex,
            isDamaged: group.replica.damage != nil,
            now: group.host.localTime(self.now)
        )
        if case .offer(let snapshot)? = action { return snapshot }
        if case .make(let number)? = action {
            self.plan(on: group.host, after: 0) { [unowned self, unowned group] in self.make(number, of: group) }
        }
        return nil
    }

    /// Copies the state, as a separate thread would.
    private func make(_ number: UInt64, of group: HostedGroup) {
        let host = group.host
        guard !self.isHung(host) else {
            return self.plan(on: host, after: host.hungUntil - self.now) { [unowned self, unowned group] in
                self.make(number, of: group)
            }
        }
        // Sending an undetected corrupted state could make a corrupted majority, which no cluster survives.
        guard !group.isWrong, var item = self.copyState(of: group), item.manifest.position.appliedIndex > 0 else {
            group.departure.failed(number: number)
            return
        }
        if self.options.has(.sessionsLostInSnapshot) {
            try? item.spoil(with: "DELETE FROM answered_request; DELETE FROM answered_submission")
        }
        if self.options.has(.snapshotRacesApply) {
            try? item.spoil(with: "UPDATE engine_position SET appliedIndex = appliedIndex - 1")
            item.manifest.position.appliedIndex = item.manifest.position.appliedIndex.previous
        }
        self.finish(item, number, of: group)
    }

    /// A snapshot waits until its event stream has caught up with the copied state.
    private func finish(_ copy: SimulatedSnapshot, _ number: UInt64, of group: HostedGroup) {
        let host = group.host
        self.plan(on: host, after: self.draw(Self.makingTime)) { [unowned self, unowned group] in
            let time = host.localTime(self.now)
            let position = copy.manifest.position
            let isWhole = (group.stream?.index ?? .zero) >= position.appliedIndex
            guard isWhole || self.options.has(.gapInEventStream) else {
                if group.departure.historyLags(number: number, now: time) {
                    self.finish(copy, number, of: group)
                } else {
                    group.departure.failed(number: number)
                }
                return
            }
            guard let members = try? Membership(decoding: copy.manifest.membership) else {
                return self.violation("\(host.id) has made a snapshot whose members cannot be read")
            }
            let metadata = SnapshotMetadata(
                index: position.appliedIndex,
                term: position.appliedTerm,
                configuration: members.configuration
            )
            let snapshot = Snapshot(metadata: metadata, data: SimulatedSnapshot.encode(number))
            group.outgoing[number] = SimulatedSnapshot(manifest: copy.manifest, bytes: copy.bytes, stream: group.stream)
            if case .remove(let useless)? = group.departure.made(snapshot, number: number, now: time) {
                group.outgoing[useless] = nil
            }
        }
    }

    /// The files are fetched first; only then the replica sees the message.
    private func offered(_ message: RaftMessage, to group: HostedGroup) {
        group.lastOffer = message
        self.follow(group.arrival.offered(message, committed: group.replica.commitIndex), group)
    }

    /// Called with the ticks of a node.
    func turnArrival(of group: HostedGroup) {
        guard !self.isHung(group.host), !group.core.isSnapshotWaiting else { return }
        self.follow(group.arrival.turned(committed: group.replica.commitIndex), group)
    }

    func follow(_ action: SnapshotArrival.Action?, _ group: HostedGroup) {
        switch action {
        case .fetch(let snapshot, let source): self.fetch(snapshot, from: source, for: group)
        case .post(let message):
            self.checkHeld(message, group)
            self.step(group.host, group, [.received(message)])
        case .remove:
            group.incoming = nil
            group.arrival.removed()
        case .decline(let leader):
            let (host, number) = (group.host, group.number)
            self.carry(from: host.id, to: leader) { [unowned self] in
                let target = self.host(leader)
                self.plan(on: target, after: 0) { [unowned self] in
                    guard let other = target.group(number) else { return }
                    self.step(target, other, [.snapshotReported(host.id, succeeded: false)])
                }
            }
        case nil: break
        }
    }

    private func fetch(_ snapshot: Snapshot, from source: NodeID, for group: HostedGroup) {
        let (host, sender) = (group.host, self.host(source))
        self.plan(on: host, after: self.draw(Self.transferTime)) { [unowned self, unowned group] in
            let isCut = self.chance(200) || self.isCut(source, host.id) || self.isCut(host.id, source)
            let maker = isCut ? nil : sender.group(group.number)
            group.incoming = maker?.read(snapshot.data, time: sender.localTime(self.now))
            guard group.incoming != nil else {
                self.count(.loss)
                return self.follow(group.arrival.failed(), group)
            }
            self.follow(group.arrival.fetched(term: group.replica.term), group)
        }
    }

    /// Checks that the sender of a snapshot still has the entries that follow it.
    private func checkHeld(_ message: RaftMessage, _ group: HostedGroup) {
        // Another leader may have offered a later one.
        guard group.lastOffer?.body == message.body, case .snapshot(let snapshot) = message.body,
            let sender = self.host(message.from).group(group.number), sender.isLeader,
            sender.replica.term == message.term, let status = try? sender.reader.status(),
            status.firstIndex > snapshot.metadata.index.next
        else { return }
        self.violation(
            "a snapshot holds the log: one of \(snapshot.metadata.index) has arrived, and the log of \(message.from) "
                + "begins at \(status.firstIndex)"
        )
    }
}
