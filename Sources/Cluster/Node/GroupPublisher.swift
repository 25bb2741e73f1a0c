import Basics
import Gateway
import InstanceRecords
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Synchronization
import System

/// Shows a group's state to the rest of the node after each turn: its view, topology, feature level and placement.
struct GroupPublisher {
    /// The feature level that the data folder is known to have.
    private var notedLevel = FeatureLevel.first
    private var keptTimelineEnd: EntryID?
    /// The leader and members that were last published.
    private var known: (leader: NodeID?, members: ClusterConfiguration) = (nil, ClusterConfiguration())
    /// The applied index at which the placement table was last read.
    private var placementIndex = LogIndex.zero
    private var nextPlacement = WallTime.min
    private var lastLeader: NodeID?
    /// The sleep status that was last published to the dispatcher; nil before the first time.
    private var wasAsleep: Bool?
    private let observers: [any StateObserver]
    private let deletions = PendingDeletions.Watch()
    private let runner: GroupRunner
    private let host: GroupHost
    private let files: GroupStorage
    private let connections: GroupConnections
    private let clock: NodeClock
    private let logger: Logger

    init(
        runner: GroupRunner,
        host: GroupHost,
        files: GroupStorage,
        connections: GroupConnections,
        clock: NodeClock,
        logger: Logger
    ) {
        (self.runner, self.host, self.files) = (runner, host, files)
        (self.connections, self.clock, self.logger) = (connections, clock, logger)
        observers = connections.observers(runner.group)
        keptTimelineEnd = host.replica.timeline.entries.last
    }

    private var replica: Replica { host.replica }

    /// Lets observers catch up before a linearizable read is answered.
    func prepareRead() {
        guard runner.group == .cluster || !observers.isEmpty else { return notifyObservers() }
        runner.vitals.lastReadIndex.withLock { [applied = replica.appliedIndex] in $0 = applied }
        notifyObservers()
    }

    private func notifyObservers() {
        guard replica.damage == nil else { return }
        if runner.group != .cluster { deletions.update(runner.deletions, from: files) }
        let observed = ObservedReplica(
            state: files.state,
            appliedIndex: replica.appliedIndex,
            generation: files.generation,
            hasOpenBatch: replica.hasOpenBatch,
            ledTerm: replica.isReady ? replica.term : nil
        )
        for observer in observers { observer.observe(observed) }
    }

    /// After a failure, such as a full disk, the next round tries again. The state refuses older releases meanwhile.
    private mutating func noteFeatureLevel() {
        let level = replica.featureLevel
        if level > notedLevel, (try? connections.noteLevel(level)) != nil { notedLevel = level }
    }

    mutating func publish(archivedStep: Int64, damages: UInt64, repairs: UInt64) {
        noteFeatureLevel()
        if replica.timeline.entries.last != keptTimelineEnd {
            keptTimelineEnd = replica.timeline.entries.last
            connections.keepTimeline(runner.group, replica.timeline)
        }
        notifyObservers()
        let (leader, members) = (replica.leader, replica.latestMembership.configuration)
        let isNews = leader != known.leader || members != known.members
        if isNews {
            known = (leader, members)
            if let leader, let lastLeader, leader != lastLeader {
                runner.vitals.leaderChanges.wrappingAdd(1, ordering: .relaxed)
            }
            lastLeader = leader ?? lastLeader
            runner.update(own: GroupTopology(leader: leader, members: members))
        }
        if wasAsleep != replica.isGroupAsleep {
            wasAsleep = replica.isGroupAsleep
            runner.requests.notify(.asleep(replica.isGroupAsleep))
        }
        let phase = slotMovePhase
        runner.view.withLock { snapshot in
            snapshot.slotMovePhase = phase
            snapshot.timeline = replica.timeline
            if snapshot.isAsleep, !replica.isAsleep { snapshot.wakingTime = clock.now }
            snapshot.isAsleep = replica.isAsleep
            snapshot.isReady = replica.isReady && !host.isLogFull
            snapshot.holdUp = replica.holdUpReason
            snapshot.isLeader = replica.role == .leader
            snapshot.term = replica.term
            snapshot.commitIndex = replica.commitIndex
            snapshot.appliedIndex = replica.appliedIndex
            snapshot.readableIndex = replica.readableIndex
            snapshot.durableAppliedIndex = files.state.durableAppliedIndex
            snapshot.queuedCommands = replica.queuedCommands
            snapshot.parkedActivations = replica.parkedRequests
            snapshot.archivedPending = replica.archivedPending
            snapshot.archivedStep = archivedStep
            snapshot.generation = files.generation
            snapshot.walBytes = files.state.walBytes
            snapshot.statistics = replica.statistics
            snapshot.groupTime = replica.position.time
            snapshot.leader = leader
            snapshot.role = replica.role
            snapshot.membership = replica.latestMembership
            snapshot.peers = host.peers
            (snapshot.digestIndex, snapshot.digest) = replica.knownDigest
            snapshot.damage = replica.damage?.reason
            snapshot.block = replica.block.map { "entry \($0.index) cannot be applied: \($0.reason)" }
            snapshot.isSplit = replica.isSplit
            snapshot.confirmedIndex = replica.confirmedIndex
            snapshot.damages = damages
            snapshot.repairs = repairs
            snapshot.featureLevel = replica.featureLevel
            snapshot.supportedLevel = replica.supportedLevel
            snapshot.keepsLevel = replica.keepsLevel
            snapshot.levelHolders = replica.levelHolders
        }
        if runner.group == .cluster { publishPlacement() }
        if isNews { connections.topologyChanged() }
    }

    /// Only the source group of a slot move reads its state for this.
    private var slotMovePhase: UInt64 {
        let placement = connections.placement
        guard placement.visibleCount > 1, placement.slotMoveSource == runner.group, replica.damage == nil,
            let record = try? files.state.slotMove(), let table = try? files.state.slotTable()
        else { return 0 }
        return table.slots.holds(record.move.run) ? 1 : 2
    }

    /// The state shows only committed changes while no batch is open.
    private mutating func publishPlacement() {
        guard replica.appliedIndex != placementIndex, !replica.hasOpenBatch, replica.damage == nil else { return }
        // Rate-limited with many groups: reading all links is slow, and every group acknowledges each deployment.
        guard !connections.placement.hasManyGroups || clock.now >= nextPlacement else { return }
        (placementIndex, nextPlacement) = (replica.appliedIndex, clock.now + 250)
        do {
            // First, so that no table is seen with slots that are older than it.
            if let slots = try files.state.slotTable()?.slots { connections.placement.adopt(slots: slots) }
            if let layout = try files.state.clusterLayout() { try connections.placement.adopt(layout) }
            let open = try connections.placement.isInUse ? connections.coordinator.openLinks(in: files.state) : []
            connections.placement.adopt(open, at: placementIndex)
        } catch {
            logger.error("the placement table cannot be read", metadata: ["error": "\(error)"])
            connections.damages.note(error, group: runner.group)
        }
    }
}
