import Basics
import Records

/// Changes the number of groups, and brings an added one up to date (`docs/internals/groups.md`).
struct AddedGroups: EnginePart, EmitsEvents, UsesSharedSettings, UsesSlots, UsesTransfers {
    let core: Core<Self>

    /// The definitions for a new group are queued by one command, whose events must fit into one entry.
    private static var definitionLimit: Int { 10_000 }

    func changeLayout(to layout: ClusterLayoutRecord) throws {
        let known = try state.instanceGroups()
        let present =
            try state.clusterLayout() ?? ClusterLayoutRecord(version: 0, counts: GroupCounts(founded: known.count))
        guard layout.version == present.version + 1 else {
            throw Rejection(
                .alreadyExists,
                "The placement was changed meanwhile: the next version is \(present.version + 1), not "
                    + "\(layout.version). Try again"
            )
        }
        let (before, counts) = (present.counts, layout.counts)
        guard counts.follows(before), counts.total <= before.total + 1, counts.visible <= before.total,
            counts.serving <= before.visible
        else {
            throw Rejection(.invalidArgument, "\(counts) is not the step after \(before)")
        }
        if counts.visible > before.visible {
            // The first group forwards signals, so it has to know of the new ones.
            try checkInformed([EngineGroups.instances] + known.prefix(counts.visible).dropFirst(before.visible))
        }
        try slots.changeSlots(by: LayoutChanged(layout))
        if counts.total > before.total { try queueDefinitions(for: GroupID(UInt32(counts.total))) }
        guard counts.total > before.total || counts.serving > before.serving else { return }
        try transfers.sendToAllGroups { .groups(counts, follows: $0) }
    }

    /// Deployments that a client is still waiting for do not count, since they have not been acknowledged.
    private func checkInformed(_ groups: [GroupID]) throws {
        for target in groups
        where try state.outbox(targetGroup: target, limit: .max).contains(where: { try !state.isAwaited($0) }) {
            throw Rejection(.invalidState, "Group \(target) does not have all definitions yet")
        }
    }

    /// One transfer for the files and one for the definitions of each deployment, so that none is larger than a
    /// deployment may be, and one for each setting. Each of these has used a sequence before, so they stay below the
    /// next that all groups share.
    private func queueDefinitions(for target: GroupID) throws {
        let files = try byDeployment(FileVersionRecord.self, \.deploymentKey).map { Transfer.files($0, resources: []) }
        let definitions = try byDeployment(DefinitionRecord.self, \.deploymentKey).map { rows in
            Transfer.deployment(rows, retiring: try rows.compactMap { try state.retirement(of: $0.key) })
        }
        let settings = try sharedSettings.allSettings().map { Transfer.setting(SettingChanged($0)) }
        for (place, content) in (settings + files + definitions).enumerated() {
            try emit(TransferQueued(OutboxRecord(targetGroup: target, sequence: Int64(place + 1), content: content)))
        }
    }

    private func byDeployment<Row: Record>(_ type: Row.Type, _ deployment: (Row) -> Key) throws -> [[Row]] {
        var rest = try state.rows(type).scan(limit: Self.definitionLimit + 1)[...]
        guard rest.count <= Self.definitionLimit else {
            throw Rejection(
                .invalidState,
                "The cluster has more than \(Self.definitionLimit) versions of definitions or of resources, so adding "
                    + "a group is not supported yet"
            )
        }
        var deployments: [[Row]] = []
        while let first = rest.first {
            let rows = Array(rest.prefix { deployment($0) == deployment(first) })
            rest = rest.dropFirst(rows.count)
            deployments.append(rows)
        }
        return deployments
    }

    /// Redirects an activation whose idempotency key this group has handed over. Receipts were checked before, and
    /// after the handover this group creates none for the key, so a request is never executed in two groups.
    func redirection(of request: RequestID) throws -> Answer? {
        guard case .client(_, let key) = request, let counts = try state.clusterLayout()?.counts else { return nil }
        return counts.nextHome(ofKey: key, after: group).map { .content(Answer.Redirection(to: $0)) }
    }
}

extension Transfer {
    /// Whether this is the next transfer for a group that has received all up to `last`.
    func comes(after last: Int64, as sequence: Int64) -> Bool {
        if case .groups(_, let follows) = self { follows == last } else { sequence == last + 1 }
    }
}
