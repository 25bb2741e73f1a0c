package import Basics
package import RaftCore
package import StateMachine

/// What the host and the driver can see of a replica.
extension Replica {
    package var group: GroupID { machine.group }
    /// The group's time for what a leader executes now.
    var groupTime: GroupTime { max(clock.groupTime(at: time), reached.time) }
    /// The state's position, including open batches.
    var reached: StatePosition { pipeline.open.last?.position ?? position }
    package var reachedIndex: LogIndex { reached.appliedIndex }
    /// The role, term and indexes of this replica.
    package var role: Role { raft.role }
    package var term: Term { raft.term }
    package var commitIndex: LogIndex { withRaft { $0.commitIndex } }
    package var leader: NodeID? { raft.leader }
    package var appliedIndex: LogIndex { position.appliedIndex }
    /// The last entry that reads can see. Lags behind the applied index while the disk accepts no writes.
    package var readableIndex: LogIndex { saver.schedule.isStuck ? state.position.appliedIndex : position.appliedIndex }
    package var fault: RaftFault? { withRaft { $0.fault } }
    package var timeline: Timeline { raft.timeline }
    package var queuedCommands: Int { commands.queue.clientCount }
    package var parkedRequests: Int { commands.parkedCount }
    package var archivedPending: Int { saver.archived.count }
    /// How many archived instances have ever waited to be removed.
    package var archivedInAll: Int { saver.archived.total }
    /// The members of the group.
    package var configuration: ClusterConfiguration { raft.members }
    /// Whether a batch waits for its entry to be committed.
    package var hasOpenBatch: Bool { !pipeline.open.isEmpty }
    /// Whether the state has effects of entries that are not saved.
    package var hasUnsaved: Bool { hasOpenBatch || state.position != position }
    /// Whether this replica is the whole group.
    package var isAlone: Bool { withRaft { $0.isAlone } }
    /// Whether batches proposed before leadership was lost still have an unknown outcome.
    package var hasOrphans: Bool { !pipeline.orphans.isEmpty }
    /// What a leader knows of each member.
    package var peers: [PeerStatus] { raft.role == .leader ? withRaft { $0.status.peers } : [] }
    package var digest: StateDigest { state.digest }
    /// The newest digest that needs no computation: that of the last check or the last save. Members save at different
    /// times, so only digests of the same entry can be compared.
    package var knownDigest: (index: LogIndex, digest: StateDigest) {
        let saved = state.position.appliedIndex
        guard let digest = integrity.checks.lastDigest, integrity.checks.lastIndex > saved else {
            return (saved, state.savedDigest)
        }
        return (integrity.checks.lastIndex, digest)
    }
    /// The quarantined items, up to `shownQuarantines`.
    package var quarantines: [QuarantineRecord] {
        get throws { try state.quarantines(limit: limits.shownQuarantines) }
    }

    /// Whether this replica executes commands: it leads, has applied all earlier terms, and has space for everything
    /// committed. Commands may still wait briefly for entries of its own term, such as a check.
    package var isReady: Bool {
        raft.role == .leader && position.appliedTerm == raft.term && integrity.isSound && !isSplit
            && !isStalled && !isHeldUpBySave
    }

    package var statistics: ReplicaStatistics { outbox.statistics }
    /// The members as of the last entry that Raft has delivered.
    package var membership: Membership { members.membership }
    /// The newest members known to this replica.
    package var latestMembership: Membership { integrity.lookahead?.membership ?? membership }
    /// The feature level stored in the state, and the highest that this binary supports.
    package var featureLevel: FeatureLevel { levels.current }
    package var supportedLevel: FeatureLevel { levels.supported }
    package var keepsLevel: Bool { levels.isKept }
    package var levelHolders: [NodeID] { levels.holders(among: raft.members.allMembers) }
    /// Why this replica serves nothing until its state is replaced; nil for a healthy one.
    package var damage: StateDamage? { integrity.damage }
    /// The entry that cannot be applied.
    package var block: EntryBlock? { integrity.block }
    /// Whether no state has a majority, so that only an operator can say which is right.
    package var isSplit: Bool { integrity.isSplit }
    /// The last check at which this state was the majority's.
    package var confirmedIndex: LogIndex { integrity.confirmedIndex }
    package var isAsleep: Bool { raft.sleepState == .asleep }
    /// Whether this replica sleeps, or its followers may.
    package var isGroupAsleep: Bool { raft.sleepState != .awake }

    /// The message for callers and operators; nil unless a save is blocking the group.
    package var holdUpReason: String? {
        guard isHeldUpBySave else { return nil }
        return "group \(group) waits until the disk has taken the changes that fill the memory; "
            + "try again a little later"
    }
}
