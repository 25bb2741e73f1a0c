import Basics
package import Gateway
import RaftCore
import ReplicaCore
package import StateMachine

/// Shows and changes the placement for operators.
extension NodeAdministration {
    static let pause = Duration.milliseconds(50)

    package func placement() async -> PlacementView {
        var view = PlacementView()
        let survey = groups.survey
        let count = max(survey?.table.rows.count ?? 0, groups.placement.visibleCount)
        let shares = (survey?.slots ?? SlotTable(founded: groups.placement.counts?.founded ?? count)).shares
        view.groups = groups.possible[1...count].map { runner in
            let members = survey?.directory[runner.group]?.members ?? runner.topology.members
            var group = PlacementView.Group(runner.group)
            (group.leader, group.voters, group.learners) = (runner.topology.leader, members.allVoters, members.learners)
            group.state = survey.map { Self.state(ofGroup: runner.group, $0.table) } ?? .serving
            group.slots = shares[runner.group] ?? 0
            group.isPinned = survey?.table[runner.group]?.isPinned ?? false
            return group
        }
        guard let survey else {
            view.replicationFactor = view.groups.map(\.voters.count).max() ?? 1
            view.nodes = await members().map { .init(NodeID($0.node), state: $0.isConnected ? "active" : "absent") }
            if link != nil, groups.placement.isInUse { view.obstacles = ["node \(node) has no placement table yet"] }
            return view
        }
        view.version = survey.table.version
        view.replicationFactor = survey.table.replicationFactor
        view.replaceAfterMilliseconds = survey.table.replaceAfter
        view.isPaused = survey.table.isPaused
        view.nodes = survey.members.map { .init($0, state: Self.state(of: $0, survey)) }
        view.moves = survey.movesInProgress.map { move in
            var shown = PlacementView.Move(move.group, from: move.from, to: move.to, isInProgress: true)
            shown.behind = move.to.first.flatMap { survey.directory[move.group]?.lags[$0] }
            let progress = survey.progress(of: move)
            (shown.copiedBytes, shown.totalBytes) = (progress?.bytes, progress?.total)
            return shown
        }
        view.moves += survey.plannedMoves.map { .init($0.group, from: $0.from, to: $0.to, isInProgress: false) }
        view.obstacles = survey.obstacles
        view.obstacles += survey.table.groups.filter(groups.placement.isBehind)
            .map { "group \($0) is behind with deployments, and executes nothing until it has them" }
        Self.showSlots(of: survey, in: &view)
        if let link { view.leadersToMove = groups.leadersToMove(survey, reach: link.reach) }
        if groups.leader(of: .cluster) == nil { view.obstacles.insert("group 0 has no leader: no move begins", at: 0) }
        return view
    }

    private static func showSlots(of survey: PlacementSurvey, in view: inout PlacementView) {
        func shown(_ move: SlotMove, isInProgress: Bool) -> PlacementView.SlotMove {
            PlacementView.SlotMove(move.run.slots, from: move.run.group, to: move.target, isInProgress: isInProgress)
        }
        let planned = survey.plannedSlotMoves
        if let move = survey.slotMoveInProgress { view.slotMoves = [shown(move, isInProgress: true)] }
        view.slotMoves += planned.map { shown($0, isInProgress: false) }
        view.slotsToMove = survey.slotsToMove
        if survey.table.isPaused, !planned.isEmpty {
            view.obstacles.append("slots wait while moves are paused; see 'thalweg cluster resume-moves'")
        }
    }

    private static func state(ofGroup group: GroupID, _ table: PlacementTable) -> PlacementView.GroupState {
        if table.retiredGroups.contains(group) { return .retired }
        if table.drainedGroups.contains(group) { return .draining }
        return Int(group.rawValue) <= table.counts.serving ? .serving : .creating
    }

    private static func state(of node: NodeID, _ survey: PlacementSurvey) -> String {
        if survey.table.leaving.contains(node) { return "leaving" }
        if survey.table.draining.contains(node) { return "draining" }
        guard let report = survey.directory.report(of: node) else { return survey.isLost(node) ? "lost" : "absent" }
        return report.isFull ? "full" : survey.table.standby.contains(node) ? "standby" : "active"
    }

    package func changePlacement(_ change: PlacementChange, timeout: Duration) async -> RequestOutcome {
        let deadline = ContinuousClock.now + timeout
        if case .switchOver = change { await catchUpWithCluster(until: min(deadline, .now + .seconds(5))) }
        if let refusal = refusal(ofStandbyChange: change) { return refusal }
        if case .balance(let factor?, _) = change, let refusal = refusal(ofVoters: factor, isExact: true) {
            return refusal
        }
        if case .switchOver(let sites) = change { return await switchOver(to: sites, until: deadline) }
        if case .addStandby(let added) = change {
            // Without a placement table, every learner follows the one group.
            guard groups.placement.isInUse else { return .done }
            // A follower hears of a new member a moment after the leader.
            _ = await wait(until: min(deadline, .now + .seconds(5))) { $0.members.contains(added) }
        }
        if link == nil ? groups.placement.table == nil : !groups.placement.isInUse {
            let outcome = await beginPlacing(for: change, link?.reach ?? MemberReach(node: node), until: deadline)
            guard outcome == .done else { return outcome }
        }
        return await edit(until: deadline) { survey throws(PlacementRefusal) in
            switch change {
            case .grow(let total):
                try survey.addGroup(upTo: total)
                return survey.table.counts.total == total
            case .move(let group, let old, let new): try survey.move(group, from: old, to: new)
            case .drain(let node, let isOn): try survey.drain(node, isOn: isOn)
            case .drainGroup(let group): try survey.drain(group: group)
            case .balance(let factor, let delay): try survey.balance(replicationFactor: factor, replaceAfter: delay)
            case .pause(let isOn): survey.table.isPaused = isOn
            case .addStandby(let node): try survey.setStandby(node, isOn: true)
            case .switchOver: break
            }
            return true
        }
    }

    /// Creates the placement table when a cluster with one group is about to get more.
    private func beginPlacing(
        for change: PlacementChange,
        _ reach: MemberReach,
        until deadline: ContinuousClock.Instant
    ) async -> RequestOutcome {
        guard case .grow(let total) = change, total > 1 else {
            return .impossible(
                reason: "every group of instances is on every member; add a fourth node or a group first"
            )
        }
        let learners = groups.membership.configuration.learners
        let members = groups.membership.configuration.allMembers
        guard members.allSatisfy(reach.includes), let table = groups.firstPlacement(standby: Set(learners)) else {
            return .impossible(reason: "all nodes must run while groups are added; see 'thalweg cluster status'")
        }
        let outcome = await groups.store(table, timeout: .seconds(10))
        guard outcome == .done || outcome.isOutdated else { return outcome }
        _ = await wait(until: deadline) { members.allSatisfy($0.directory.isPresent) }
        return .done
    }

    /// Moves all replicas off a node that is to be removed. Returns `done` once it has none.
    func vacate(_ node: NodeID, timeout: Duration) async -> RequestOutcome {
        let deadline = ContinuousClock.now + timeout
        func held(_ survey: PlacementSurvey) -> [GroupID] {
            survey.table.groups.filter { survey.needs($0, on: node) || survey.directory[$0] == nil }
        }
        if let survey = groups.survey, survey.table.isPaused, !held(survey).isEmpty {
            return .impossible(
                reason: "node \(node) has replicas, and moves are paused: 'thalweg cluster resume-moves'"
            )
        }
        if groups.placement.table?.leaving.contains(node) != true {
            let outcome = await edit(until: deadline) { survey throws(PlacementRefusal) in
                try survey.dismiss(node)
                return true
            }
            guard outcome == .done else { return outcome }
        }
        // Return soon, so that the client can show progress.
        if await wait(until: min(deadline, .now + .seconds(2)), { held($0).isEmpty }) != nil { return .done }
        let rest = (groups.survey.map(held) ?? []).map { "\($0)" }.joined(separator: ", ")
        return .tooEarly(reason: "node \(node) still has replicas (groups \(rest)); see 'thalweg cluster plan'")
    }

    /// Changes the table, and retries on the new version after a concurrent change.
    ///
    /// - Parameter change: returns whether the change is complete.
    func edit(
        until deadline: ContinuousClock.Instant,
        _ change: (inout PlacementSurvey) throws(PlacementRefusal) -> Bool
    ) async -> RequestOutcome {
        var seen: Int64 = 0
        var isDone = false
        // Also wait after the last change, so that the next request to this node sees it.
        while var survey = await wait(until: deadline, { $0.table.version > seen }), !isDone {
            seen = survey.table.version
            let isAll: Bool
            do { isAll = try change(&survey) } catch { return .impossible(reason: error.reason) }
            let outcome = await groups.store(
                survey.table,
                timeout: max(.zero, ContinuousClock.now.duration(to: deadline))
            )
            guard outcome == .done || outcome.isOutdated else { return outcome }
            isDone = isAll && outcome == .done
        }
        return isDone ? .done : .refused(reason: "node \(node) does not have the newest placement table; try again")
    }

    private func wait(
        until deadline: ContinuousClock.Instant,
        _ condition: (PlacementSurvey) -> Bool
    ) async -> PlacementSurvey? {
        while ContinuousClock.now < deadline, !Task.isCancelled {
            if let survey = groups.survey, survey.isCurrent, condition(survey) { return survey }
            try? await Task.sleep(for: Self.pause)
        }
        return nil
    }
}

extension RequestOutcome {
    /// Whether a table was rejected because a concurrent change took its version.
    fileprivate var isOutdated: Bool {
        if case .answered(.rejected(let rejection)) = self { rejection.code == .alreadyExists } else { false }
    }
}
