package import Identifiers
package import RaftCore
package import StateMachine

/// What a member of a group says of its own state.
package struct StateReport: Hashable, Sendable {
    package enum Finding: Hashable, Sendable {
        /// What the state comes to right after the entry at `index`, which asked for it.
        case digest(StateDigest)
        /// The state cannot take the events of the entry at `index`.
        case inapplicable
        /// The member's program knows all kinds of events up to this feature level. Nothing to vote about.
        case supports(FeatureLevel)
    }

    package var index: LogIndex
    package var finding: Finding

    package init(index: LogIndex, finding: Finding) {
        self.index = index
        self.finding = finding
    }
}

/// Settles by majority whose state is right, when replicas of a group differ: nobody's state is right by office, the
/// leader's neither. A pure value; every member has one and comes to the same result from the same reports.
///
/// Members report at *check entries* of the log what their state comes to there, and at once when they cannot apply an
/// entry. A majority is one of all voters that were members at that index, whether they answer or not: until enough
/// have answered nothing follows. Learners are judged, but do not count.
package struct StateVote: Sendable {
    /// What follows for this member. What concerns a check is said once; `mustVoid`, and being outvoted by members that
    /// cannot apply an entry, is said with each report until it is so no longer.
    package enum Verdict: Hashable, Sendable {
        /// Its state is that of the majority.
        case confirmed(LogIndex)
        /// The majority, of which these are members, has another state.
        case outvoted(LogIndex, by: [NodeID])
        /// A majority, this member included, cannot apply the entry: it is to be voided.
        case mustVoid(LogIndex)
        /// Members differ, and it is open which state has a majority.
        case doubted(LogIndex)
        /// All voters have answered, and no state has a majority.
        case split(LogIndex)
    }

    /// Checks that are remembered; older ones are settled by newer ones.
    package static let roundLimit = 8
    /// Members whose reports are kept.
    package static let memberLimit = 2 * Membership.memberLimit

    private struct Round {
        var index: LogIndex
        /// The members at that index; nil before this member has got there.
        var members: ClusterConfiguration?
        /// Sorted by node.
        var digests: [(node: NodeID, digest: StateDigest)] = []
        var isSettled = false
        var isDoubted = false

        func digest(of node: NodeID) -> StateDigest? { digests.first { $0.node == node }?.digest }
    }

    private let own: NodeID
    /// By index.
    private var rounds: [Round] = []
    /// The entry that a member cannot apply, by its last report; sorted by node.
    private var blocks: [(node: NodeID, index: LogIndex)] = []
    private var voidedIndex = LogIndex.zero
    /// Up to here this member's state was replaced: what it said before says nothing of the new one.
    private var floor = LogIndex.zero

    private let plantedDefects: PlantedReplicaDefects

    package init(own: NodeID, plantedDefects: PlantedReplicaDefects = []) {
        self.own = own
        self.plantedDefects = plantedDefects
    }

    /// What a member said its state comes to at a check; nil where it has not, or the check is forgotten.
    func digest(of node: NodeID, at index: LogIndex) -> StateDigest? {
        rounds.first { $0.index == index }?.digest(of: node)
    }

    /// Where a member says that it cannot go on; nil where it has not.
    package func block(of node: NodeID) -> LogIndex? { blocks.first { $0.node == node }?.index }

    /// Whether a voter has not answered the last check yet, or it was settled without a majority.
    package var isOpen: Bool { rounds.last.map { !$0.isSettled } ?? false }

    // MARK: Inputs

    /// This member has applied a check entry.
    package mutating func reached(
        _ index: LogIndex,
        members: ClusterConfiguration,
        digest: StateDigest
    ) -> [Verdict] {
        guard index > floor, let position = place(of: index) else { return [] }
        rounds[position].members = members
        take(StateReport(index: index, finding: .digest(digest)), from: own)
        return judge(members: members, latest: members, applied: index)
    }

    /// This member cannot apply an entry.
    ///
    /// - Parameters:
    ///   - members: those before the entry.
    ///   - latest: those as of the last committed entry.
    package mutating func blocked(
        at index: LogIndex,
        members: ClusterConfiguration,
        latest: ClusterConfiguration
    ) -> [Verdict] {
        take(StateReport(index: index, finding: .inapplicable), from: own)
        return judge(members: members, latest: latest, applied: index.previous)
    }

    /// Another member says something of its state.
    ///
    /// - Parameters:
    ///   - members: those as of the last entry that this member has applied.
    ///   - latest: those as of the last committed entry.
    ///   - applied: the last entry that this member has applied.
    package mutating func received(
        _ report: StateReport,
        from node: NodeID,
        members: ClusterConfiguration,
        latest: ClusterConfiguration,
        applied: LogIndex
    ) -> [Verdict] {
        guard node != own, report.index > .zero else { return [] }
        take(report, from: node)
        return judge(members: members, latest: latest, applied: applied)
    }

    /// An entry is void: who could not apply it goes on.
    package mutating func voided(_ index: LogIndex) {
        voidedIndex = max(voidedIndex, index)
        blocks.removeAll { $0.index <= index }
    }

    /// This member has another state, as of an index.
    package mutating func replaced(at index: LogIndex) {
        floor = max(floor, index)
        blocks.removeAll { $0.node == own }
        rounds.removeAll { $0.index <= index }
        for position in rounds.indices { rounds[position].digests.removeAll { $0.node == own } }
    }

    // MARK: Keeping

    /// Where the round of an index is, which is made if it is new; nil for one that is too old.
    private mutating func place(of index: LogIndex) -> Int? {
        if let known = rounds.firstIndex(where: { $0.index == index }) { return known }
        if rounds.count >= StateVote.roundLimit, let oldest = rounds.first?.index, index < oldest { return nil }
        let position = rounds.firstIndex { $0.index > index } ?? rounds.count
        rounds.insert(Round(index: index), at: position)
        guard rounds.count > StateVote.roundLimit else { return position }
        rounds.removeFirst()
        return position - 1
    }

    private mutating func take(_ report: StateReport, from node: NodeID) {
        switch report.finding {
        case .inapplicable:
            guard report.index > voidedIndex else { return }
            blocks.removeAll { $0.node == node }
            guard blocks.count < StateVote.memberLimit else { return }
            let position = blocks.firstIndex { $0.node > node } ?? blocks.count
            blocks.insert((node, report.index), at: position)
        case .supports: return
        case .digest(let digest):
            // Whoever has got past an entry can apply it, or has a state of somebody who could.
            blocks.removeAll { $0.node == node && $0.index <= report.index }
            guard let place = place(of: report.index) else { return }
            if !plantedDefects.contains(.checkVotesCountedTwice) { rounds[place].digests.removeAll { $0.node == node } }
            guard rounds[place].digests.count < StateVote.memberLimit else { return }
            let position = rounds[place].digests.firstIndex { $0.node > node } ?? rounds[place].digests.count
            rounds[place].digests.insert((node, digest), at: position)
        }
    }

    // MARK: Judging

    private mutating func judge(
        members: ClusterConfiguration,
        latest: ClusterConfiguration,
        applied: LogIndex
    ) -> [Verdict] {
        var verdicts: [Verdict] = []
        if let verdict = judgeBlocks(members, applied) { verdicts.append(verdict) }
        for position in rounds.indices {
            if let verdict = judge(round: position, latest) { verdicts.append(verdict) }
        }
        return verdicts
    }

    /// Whether a majority cannot apply the entry at which most of them are.
    private mutating func judgeBlocks(_ members: ClusterConfiguration, _ applied: LogIndex) -> Verdict? {
        var indexes: [LogIndex] = []
        for block in blocks where !indexes.contains(block.index) { indexes.append(block.index) }
        for index in indexes.sorted() {
            let result = members.quorum.result { block(of: $0) == index }
            guard result == .won || plantedDefects.contains(.voidsWithoutMajority) else { continue }
            if block(of: own) == index { return .mustVoid(index) }
            guard applied >= index, floor < index else { continue }
            return .outvoted(index, by: blocks.filter { $0.index == index }.map(\.node))
        }
        return nil
    }

    private mutating func judge(round position: Int, _ latest: ClusterConfiguration) -> Verdict? {
        let round = rounds[position]
        guard !round.isSettled, round.index > floor else { return nil }
        let ownDigest = round.digest(of: own)
        let isBlocked = block(of: own).map { $0 <= round.index } ?? false
        // Before this member has got there it does not know whom to ask.
        guard ownDigest != nil || isBlocked else { return nil }
        // Who is stuck never gets there by itself: it goes by what the log says of the members since.
        let members = round.members ?? latest
        for (_, digest) in round.digests {
            let result = members.quorum.result { round.digest(of: $0) == digest }
            guard result == .won || countsReports(of: digest, in: round, members) else { continue }
            rounds[position].isSettled = true
            if ownDigest == digest { return .confirmed(round.index) }
            return .outvoted(round.index, by: round.digests.filter { $0.digest == digest }.map(\.node))
        }
        let hasAnswered = { (node: NodeID) in
            round.digest(of: node) != nil || self.block(of: node).map { $0 <= round.index } ?? false
        }
        guard members.allVoters.allSatisfy(hasAnswered) else {
            let differs = isBlocked || round.digests.contains { $0.digest != ownDigest }
            guard differs, !round.isDoubted else { return nil }
            rounds[position].isDoubted = true
            return .doubted(round.index)
        }
        rounds[position].isSettled = true
        return .split(round.index)
    }

    /// The planted mistake: reports are counted in place of members.
    private func countsReports(of digest: StateDigest, in round: Round, _ members: ClusterConfiguration) -> Bool {
        guard plantedDefects.contains(.checkVotesCountedTwice) else { return false }
        return 2 * round.digests.count { $0.digest == digest } > members.voters.count
    }
}
