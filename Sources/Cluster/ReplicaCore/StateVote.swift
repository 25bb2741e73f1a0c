package import Basics
package import RaftCore
package import StateMachine

/// A member's report on its own state.
package struct StateReport: Hashable, Sendable {
    package enum Finding: Hashable, Sendable {
        /// The digest right after the check entry at `index`.
        case digest(StateDigest)
        /// The entry at `index` cannot be applied.
        case inapplicable
        /// The member's binary supports this feature level. Not part of any vote.
        case supports(FeatureLevel)
    }

    package var index: LogIndex
    package var finding: Finding

    package init(index: LogIndex, finding: Finding) {
        self.index = index
        self.finding = finding
    }
}

/// Decides by majority whose state is right when a group's replicas differ. No state is trusted by default, not even
/// the leader's. A pure value: every member has one, and reaches the same result from the same reports.
///
/// Members report their digests at *check entries* of the log, and report at once when they cannot apply an entry. The
/// majority is that of all voters at that index, whether they respond or not, so nothing is decided until enough have
/// responded. Learners are judged, but do not vote.
package struct StateVote: Sendable {
    /// The consequence for this member. A check's verdict is returned once. `mustVoid`, and being outvoted by members
    /// that cannot apply an entry, are returned with every report while they hold.
    package enum Verdict: Hashable, Sendable {
        /// Its state is that of the majority.
        case confirmed(LogIndex)
        /// The majority, which includes these members, has another state.
        case outvoted(LogIndex, by: [NodeID])
        /// A majority, this member included, cannot apply the entry: it is to be voided.
        case mustVoid(LogIndex)
        /// Members differ, and no state has a majority yet.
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
        /// The members at that index; nil until this member has reached it.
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
    /// This member's state was replaced at this index, so its earlier reports no longer apply.
    private var floor = LogIndex.zero

    package init(own: NodeID) { self.own = own }

    /// The entry that a member cannot apply; nil if it has reported none.
    package func block(of node: NodeID) -> LogIndex? { blocks.first { $0.node == node }?.index }

    /// Whether a voter has not answered the last check yet, or it was settled without a majority.
    package var isOpen: Bool { rounds.last.map { !$0.isSettled } ?? false }

    // MARK: Inputs

    /// This member has applied a check entry.
    package mutating func reached(_ index: LogIndex, members: ClusterConfiguration, digest: StateDigest) -> [Verdict] {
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

    /// Handles another member's report.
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

    /// Records that an entry is void, which unblocks the members that could not apply it.
    package mutating func voided(_ index: LogIndex) {
        voidedIndex = max(voidedIndex, index)
        blocks.removeAll { $0.index <= index }
    }

    /// Records that this member's state was replaced, as of an index.
    package mutating func replaced(at index: LogIndex) {
        floor = max(floor, index)
        blocks.removeAll { $0.node == own }
        rounds.removeAll { $0.index <= index }
        for position in rounds.indices { rounds[position].digests.removeAll { $0.node == own } }
    }

    // MARK: Bookkeeping

    /// The position of an index's round, which is created if it is new; nil if it is too old.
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
            // A member that has passed an entry has applied it, or got a state that includes it.
            blocks.removeAll { $0.node == node && $0.index <= report.index }
            guard let place = place(of: report.index) else { return }
            rounds[place].digests.removeAll { $0.node == node }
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
            guard result == .won else { continue }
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
        // Until this member has reached the check, it does not know the voters.
        guard ownDigest != nil || isBlocked else { return nil }
        // A blocked member never reaches the check, so it uses the latest members in the log.
        let members = round.members ?? latest
        for (_, digest) in round.digests {
            let result = members.quorum.result { round.digest(of: $0) == digest }
            guard result == .won else { continue }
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
}
