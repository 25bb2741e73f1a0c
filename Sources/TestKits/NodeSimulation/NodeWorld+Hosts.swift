import Basics
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import SimulatedDisk
import Simulation
import StateStore

/// A node's driver: passes inputs to replicas and performs their actions, sequentially.
extension NodeWorld {
    // MARK: Lifecycle

    func start(_ host: SimulatedHost) {
        guard !host.isUp, !host.isGone, host.id != self.heldDown else { return }
        self.dates.boot(host)
        let cut = self.mayCutAtStart && self.chance(60) ? self.random.next(below: 30) : nil
        do {
            if self.options.has(.appliedIndexApart), host.life > 0 {
                try host.setBackAppliedIndexes(random: &self.random)
            }
            if self.options.has(.identityReused), host.life > 0, self.chance(300) { host.format() }
            if host.rots {
                host.rots = false
                host.rotten = try host.rotRow(random: &self.random)
            }
            try host.start(seed: self.random.next(), cutAfter: cut, now: self.now)
        } catch {
            guard let end = self.end(of: host.disk) else {
                if self.operators.failing === host { return self.operators.noticedDamagedLog(of: host) }
                if self.isFlip(error, on: host) { return self.resetLater(host) }
                return self.violation("\(host.id) does not start: \(error)")
            }
            self.crash(host, as: end)
            return
        }
        self.scanLog(host)
        guard host.isUp else { return }
        let allBlamed = host.takeBlamed()
        for group in host.groups {
            self.begin(group, on: host)
            guard host.isUp else { return }
            let blamed = allBlamed.filter { $0.group == group.number }.map(\.input)
            self.step(host, group, blamed)
            guard host.isUp else { return }
            // It crashes again before anything can be quarantined.
            if !blamed.isEmpty, self.chance(400) {
                self.plan(on: host, after: self.draw(1...120)) { [unowned self] in self.crash(host, as: .crash) }
            }
        }
        self.planUpkeep(host)
        self.gateway.planTicks(host)
        self.beginPresence(host)
        self.beginClocks(host)
        self.watchSpace(of: host)
        if self.options.hasAlarms { self.health.begin(on: host) }
    }

    /// Lets a replica that was just opened take its first steps.
    func begin(_ group: HostedGroup, on host: SimulatedHost) {
        group.reader.findSnapshot = { [unowned self, unowned group] in self.snapshot(of: group, atLeast: $0) }
        self.watchTraps(group, on: host)
        self.checkers[group.number]?.opened(group, by: host.id)
        self.attempt(on: host) {
            try group.core.begin { repeat { try self.takeTurn(host, group, []) } while group.core.hasWorkLeft }
        }
    }

    /// Cuts a node's power or kills its process, and schedules its restart.
    func crash(_ host: SimulatedHost, as fault: FaultKind) {
        guard host.isUp || self.end(of: host.disk) != nil else { return }
        let fault = self.noteTrap(of: host) ? .trap : fault
        self.count(fault)
        let wasLeading = host.groups.contains(where: \.isLeader)
        switch fault {
        case .crash, .killAtWrite, .trap: host.endProcess(dropsCleanPages: false)
        case .syncFailure: host.endProcess(dropsCleanPages: self.random.next(below: 4) == 0)
        default: host.crash(self.anyLoss())
        }
        self.gateway.hostEnded(host)
        self.noticeDeath(of: host, wasLeading: wasLeading)
        let rest = self.isHealing ? 100 : 100 + self.random.next(below: 3_000)
        self.plan(after: rest) { [unowned self] in self.start(host) }
        guard fault == .killAtWrite || fault == .syncFailure, self.chance(500) else { return }
        // Cut the power soon after the next process has started to rely on what this one left in the page cache.
        self.plan(after: rest + self.draw(1...400)) { [unowned self] in
            if !self.isHealing { self.cutPower(of: host) }
        }
    }

    /// A random loss of unsynced changes.
    func anyLoss() -> DiskImage.Loss {
        [.losesAll, .losesNothing, .random(seed: self.random.next())][self.random.next(below: 3)]
    }

    /// The fault that has made a disk unusable, if any: a power cut, a kill, or a failed sync, after which a process
    /// must exit.
    private func end(of disk: SimulatedDisk) -> FaultKind? {
        if disk.isOff { return disk.ending == .kill ? .killAtWrite : .crashAtWrite }
        return disk.hasFailedSync ? .syncFailure : nil
    }

    /// Stops a node permanently.
    func end(_ host: SimulatedHost) {
        guard host.isUp else { return }
        host.crash(.losesNothing)
        self.gateway.hostEnded(host)
        self.noticeDeath(of: host, wasLeading: true)
    }

    /// The other nodes notice through refused connections.
    private func noticeDeath(of host: SimulatedHost, wasLeading: Bool) {
        guard wasLeading, self.random.next(below: 2) == 0 else { return }
        for other in self.hosts where other.isUp && other !== host {
            if self.cuts.contains(Link(from: other.id, to: host.id)) { continue }
            self.plan(on: other, after: self.draw(self.options.latency)) { [unowned self] in
                for group in other.groups { self.step(other, group, [.peerDied(host.id, random: self.random.next())]) }
            }
        }
    }

    /// A node's periodic background work: copying the event stream, scanning for damage, archiving.
    private func planUpkeep(_ host: SimulatedHost) {
        self.plan(on: host, after: self.draw(self.options.upkeepInterval / 2...self.options.upkeepInterval)) {
            [unowned self] in
            if self.isHealing || self.random.next(below: 4) == 0 { self.scanLog(host) }
            for group in host.groups where !self.isHung(host) {
                self.attempt(on: host) {
                    try self.copyStream(group, through: group.replica.appliedIndex)
                    if self.isHealing || self.random.next(below: 4) == 0 { try self.scan(group, on: host) }
                    // Each node moves finished instances out of its state in its own time.
                    let finished = try group.finishedInstances(limit: self.random.next(below: 8))
                    if !finished.isEmpty { self.step(host, group, [.archived(finished)]) }
                    try self.moveEnded(group, on: host)
                    if self.options.has(.keysDroppedEarly) {
                        let now = GroupTime(by: host.localTime(self.now))
                        self.step(host, group, [.scheduled(.forgetRequests(.client, through: now))])
                    }
                }
            }
            if host.isUp { self.planUpkeep(host) }
        }
    }

    /// Moves recently ended rows from memory to the history, with a delay.
    private func moveEnded(_ group: HostedGroup, on host: SimulatedHost) throws {
        let limit = self.random.next(below: 8)
        guard group.replica.damage == nil,
            let ended = try group.state.takeEnded(limit: limit, at: group.replica.position.appliedIndex)
        else { return }
        let generation = group.generation
        self.plan(on: host, after: self.draw(1...200)) { [unowned self, unowned group] in
            if group.generation == generation { self.step(host, group, [.archived(ended.keys)]) }
        }
    }

    // MARK: Steps

    /// Runs work on a node. An error that no injected fault explains is a violation.
    func attempt(on host: SimulatedHost, _ body: () throws -> Void) {
        guard host.isUp else { return }
        do {
            try body()
        } catch {
            if let end = self.end(of: host.disk) {
                self.crash(host, as: end)
            } else if self.operators.failing === host {
                self.operators.noticedDamagedLog(of: host)
            } else if self.isFlip(error, on: host) {
                self.foundFlip(error, on: host)
            } else {
                self.violation("\(host.id) cannot go on: \(error)")
            }
        }
    }

    /// Gives inputs to a replica and performs its actions. They are queued while the group's thread is blocked.
    func step(_ host: SimulatedHost, _ group: HostedGroup, _ inputs: [ReplicaInput]) {
        guard !self.isHeldUp(group) else {
            for input in inputs { group.put(input) }
            return
        }
        let all = group.takeWaiting() + inputs
        self.attempt(on: host) { try self.takeTurn(host, group, all.map { .replica($0) }) }
    }

    /// Like `step`, for inputs to the replica's host.
    func notify(_ host: SimulatedHost, _ group: HostedGroup, _ input: HostInput) {
        guard self.isHeldUp(group) else { return self.attempt(on: host) { try self.takeTurn(host, group, [input]) } }
        self.plan(on: host, after: group.heldUpUntil - self.now) { [unowned self, unowned group] in
            self.notify(host, group, input)
        }
    }

    /// Steps the host of a replica until its turn ends.
    private func takeTurn(_ host: SimulatedHost, _ group: HostedGroup, _ first: [HostInput]) throws {
        var inputs = first
        var goesOn = true
        if group.core.isSnapshotOut, let time = group.departure.lastUse { inputs.append(.snapshotRead(time)) }
        while goesOn {
            let wasDamaged = group.replica.damage != nil
            host.isStepping = true
            group.replica.clock = self.dates.standing(of: host)
            let actions = self.planted(in: try group.core.step(inputs, time: host.localTime(self.now)), of: group)
            host.isStepping = false
            // If the power failed during a step, its actions never left the node.
            if host.disk.isOff { throw SimulatedHostError.powerIsOff }
            // The process exits because of the failed sync; the unreadable log is only a consequence.
            if host.disk.hasFailedSync, group.replica.fault != nil { throw SimulatedHostError.syncFailed }
            if self.operators.failing === host, group.replica.fault != nil { throw SimulatedHostError.logIsDamaged }
            self.checkers[group.number]?.stepped(group, on: host.id)
            self.dates.checkTime(of: group)
            self.note(host.id.rawValue << 32 | group.replica.appliedIndex.rawValue)
            self.note(group.replica.commitIndex.rawValue << 32 | group.replica.term.rawValue)
            if !group.isLeader { self.note(group.replica.digest.low) }
            for sentence in group.core.checkInvariants() { self.violation(sentence) }
            for sentence in group.departure.checkInvariants() { self.violation("\(host.id): \(sentence)") }
            if wasDamaged, group.replica.damage != nil { self.checkServesNothing(actions, host, group) }
            var results: [HostInput] = []
            for action in actions { try self.perform(action, host, group, &results) }
            let time = results.isEmpty ? self.endOfStep(of: group) : host.localTime(self.now)
            goesOn = group.core.finishStep(results, isCheckpointDue: group.state.isCheckpointDue, time: time)
            inputs = goesOn ? group.takeWaiting().map { .replica($0) } : []
        }
        self.reportLeader(host, group)
        self.reportSleep(host, group)
        if self.options.hasAlarms { self.health.readAlarms(of: group) }
        self.planWake(host, group)
    }

    /// Tells waiting requests about a change of leader or membership.
    private func reportLeader(_ host: SimulatedHost, _ group: HostedGroup) {
        let now = (leader: group.replica.leader, members: group.replica.latestMembership.configuration)
        guard now != group.seen else { return }
        group.seen = now
        self.gateway.take(.seen(leader: now.leader, now.members), at: host, group)
    }

    private func planWake(_ host: SimulatedHost, _ group: HostedGroup) {
        let wait = max(1, min(group.core.wakeTime - host.localTime(self.now), 1 << 30))
        let moment = self.now + Int(wait)
        if let planned = group.wake, planned <= moment { return }
        group.wake = moment
        self.plan(on: host, after: Int(wait)) { [unowned self, unowned group] in
            // An earlier wake-up may have replaced it.
            guard group.wake == moment || (group.wake ?? .max) <= self.now else { return }
            group.wake = nil
            self.step(host, group, [])
        }
    }

    private func perform(
        _ action: HostAction,
        _ host: SimulatedHost,
        _ group: HostedGroup,
        _ results: inout [HostInput]
    ) throws {
        switch action {
        case .replica(let action): self.perform(action, host, group)
        case .write(let work):
            if work.append.snapshot != nil, !group.arrival.take() {
                self.violation("\(host.id) installs a snapshot whose files it never fetched")
            }
            group.work = work
            self.gateway.proposed(work.append, host, group)
            self.planDisk(host, group)
        case .checkpoint: results.append(try self.checkpoint(group, of: host))
        case .survey: results.append(.surveyed(try self.survey(group)))
        case .commitDurably: group.state.requestDurableCommit()
        case .cutLog(let index): try self.cutLog(of: group, through: index)
        case .leadershipEnded: self.gateway.take(.leadershipEnded, at: host, group)
        case .installState: results.append(try self.installFetched(host, group))
        case .dropState: group.fetched = nil
        case .stateChanged:
            host.removeGenerations(of: group.number, but: group.generation)
            self.follow(group.arrival.installed(), group)
            if group.replica.archivedPending > 0 {
                self.violation("what leaves a state is in its history: \(host.id) would remove what another had")
            }
        case .report(.paused), .report(.logHasSpace): break
        case .report(.logFull(let reason)):
            if !host.isDiskFull { self.violation("no alarm without a cause: \(host.id) has no space: \(reason)") }
        }
    }

    private func perform(_ action: ReplicaAction, _ host: SimulatedHost, _ group: HostedGroup) {
        switch action {
        case .persist: preconditionFailure("the host brings the work for the log in order")
        case .send(let messages): for message in messages { self.send(message) }
        case .answer(let id, let answer): self.gateway.answered(id, answer, host, group)
        case .answerAgain(let id, let answer): self.gateway.answeredAgain(id, answer, host, group)
        case .awaits(let id, let instance): self.gateway.take(.awaits(id, instance: instance), at: host, group)
        case .forward(let command, let target): self.gateway.forwarding.route(command, to: target, from: host)
        case .readReady(let id): self.gateway.take(.readAnswered(id, isReady: true), at: host, group)
        case .readFailed(let id): self.gateway.take(.readAnswered(id, isReady: false), at: host, group)
        case .announce(let report): self.notify(report, group, of: host)
        case .repair(let repair): self.beginReplacement(repair, group)
        case .settled(let mark): host.settle(mark, in: group.number)
        case .becameLeader, .lostLeadership, .membersChanged, .quarantinesChanged: break
        case .save: self.planSave(host, group)
        case .report(let report): self.note(report, host, group)
        }
    }

    /// Another thread writes the save, with a delay.
    private func planSave(_ host: SimulatedHost, _ group: HostedGroup) {
        guard let saving = group.state.saving else { return }
        self.plan(on: host, after: max(self.draw(0...40), host.hungUntil - self.now)) { [unowned self, unowned group] in
            // The thread that completes the save learns its result, perhaps only after space is free again.
            saving.run()
            group.hasSavedOnFullDisk = host.isDiskFull
            self.step(host, group, [.saved])
        }
    }

    private func note(_ report: ReplicaReport, _ host: SimulatedHost, _ group: HostedGroup) {
        switch report {
        case .outOfSpace where host.isDiskFull || group.hasSavedOnFullDisk: group.hasSavedOnFullDisk = false
        case .quarantined(let record) where QuarantineSubject.root(ofTree: record.subject) != nil: break
        case .quarantined(let record) where self.isTrap(record): break
        case .stateDamaged where group.isRotten: self.count(.rottenFound)
        case .stateDoubted where self.hosts.contains { $0.group(group.number)?.isRotten ?? false }: break
        case .stateDoubted where self.now < self.lastWrongReport + NodeWorld.reportTime: break
        case .stateRepaired: self.count(.repair)
        default: self.violation("no alarm without a cause: \(host.id), group \(group.number): \(report)")
        }
    }

    // MARK: The log

    private func planDisk(_ host: SimulatedHost, _ group: HostedGroup) {
        // A write that was queued during the previous one often follows without delay.
        let isFollowing = group.lastWrite == self.now && self.random.next(below: 4) > 0
        let delay = isFollowing ? 0 : self.draw(self.options.diskLatency)
        self.plan(on: host, after: max(delay, host.stalledUntil - self.now, group.heldUpUntil - self.now)) {
            [unowned self, unowned group] in
            guard !self.isHeldUp(group) else { return self.planDisk(host, group) }
            self.attempt(on: host) {
                guard let work = group.work else { return }
                let result = try self.write(work, host, group)
                group.work = nil
                group.lastWrite = self.now
                // The acknowledgement may be delayed, and new work may arrive meanwhile.
                try self.takeTurn(host, group, [result])
            }
        }
    }

    /// Makes log work durable, as the node's driver does.
    private func write(_ work: LogWork, _ host: SimulatedHost, _ group: HostedGroup) throws -> HostInput {
        var installed: (generation: UInt64, state: SQLiteState)?
        if let snapshot = work.append.snapshot {
            guard let item = group.incoming, item.manifest.position.appliedIndex == snapshot.metadata.index else {
                self.violation("\(host.id) has lost a snapshot that it is about to install")
                return .written
            }
            installed = try group.prepareGeneration(item)
            if installed == nil { return .noSpace("for a snapshot") }
        }
        let checker = self.checkers[group.number]
        checker?.willPersist(work.append, hardState: work.hardState, by: host.id)
        do {
            try host.log?.append(
                LogWrite(
                    group: group.number,
                    incarnation: IncarnationID(1),
                    hardState: work.hardState,
                    snapshot: work.append.snapshot?.metadata,
                    stateGeneration: installed?.generation,
                    entries: work.append.entries
                )
            )
        } catch let error as RaftLogError where error.code == .diskFull && host.isDiskFull {
            checker?.didNotPersist(by: host.id)
            return .noSpace("\(error)")
        }
        checker?.didPersist(by: host.id)
        guard let installed else { return .written }
        group.change(to: installed.generation, installed.state)
        self.count(\.snapshots)
        return .installed(installed.state)
    }

    /// The progress of everything that still needs a group's log.
    private func survey(_ group: HostedGroup) throws -> LogSurvey {
        try self.copyStream(group, through: group.replica.appliedIndex)
        let status = try group.reader.status()
        // No member may need a snapshot before a corrupted state is detected (`isEveryMemberClose`).
        let mayCut = !self.hosts.contains { $0.wrong.contains(group.number) }
        let burden = try group.host.log?.burden(of: group.number, maxBytes: LogSurvey.tailBytes)
        let held = group.departure.heldIndex(now: group.host.localTime(self.now))
        let saved = group.state.position.appliedIndex
        return LogSurvey(
            saved: saved,
            durable: self.options.has(.compactsBeyondDurable) ? saved : group.state.durableAppliedIndex,
            history: mayCut ? group.stream?.index ?? 0 : 0,
            held: self.options.has(.logCutUnderSnapshot) ? .max : held,
            first: status.firstIndex,
            committed: status.hardState.commit,
            heaviest: burden?.heaviest ?? .zero,
            damaged: burden?.damaged ?? .zero
        )
    }

    private func cutLog(of group: HostedGroup, through index: LogIndex) throws {
        do {
            try group.host.log?.compact(
                group.number,
                incarnation: IncarnationID(1),
                through: index,
                configuration: group.replica.configuration
            )
        } catch let error as RaftLogError where error.code == .diskFull {
            return
        }
    }

    private func checkpoint(_ group: HostedGroup, of host: SimulatedHost) throws -> HostInput {
        do {
            try group.state.checkpointIfNeeded()
            return .checkpointed
        } catch  where self.isFlip(error, on: host) && !group.replica.isAlone {
            host.rotten.insert(group.number)
            return .checkpointFailed("\(error)")
        }
    }
}
