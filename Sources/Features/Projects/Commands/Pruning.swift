import CommandLineClient
import JSON
import ProcessEngine

/// Decides which of the things that a project has made, and no longer has, can go.
struct Pruning {
    enum Mode {
        case listing, pruning, discardingUnread
    }

    let inventory: Inventory
    let ownership: Ownership
    let contents: ProjectContents
    /// The tenant's, each schedule behind the one that it follows.
    let current: [Setting]
    let mode: Mode

    /// Something that the project has made, and no project has.
    private struct Leftover {
        let id: ItemID
        var setting: Setting?
        var item: DeployedItem?
        /// Why it stays even if nothing needs it.
        var obstacle: String?
        /// Whether somebody else has deployed its latest version, and so has taken it over.
        var isTaken = false
    }

    private var wanted: Set<ItemID> { ownership.own.claims }

    /// In the order of execution. Each call looks at the running instances anew.
    func changes() async throws -> [Change] {
        let moved = ownership.stored.claims.subtracting(wanted).sorted().compactMap { id in
            ownership.claimant(of: id).map { Change(keeping: id, because: "\($0.title) has it") }
        }
        let leftovers = try await leftovers()
        guard mode != .listing, !leftovers.isEmpty else {
            let reason = "the project no longer has it; --prune removes it"
            return moved + leftovers.map { Change(keeping: $0.id, because: $0.obstacle ?? reason) }
        }
        var usage = try await usageByWhatStays(leftovers)
        let lasting = usage.reasons
        let handovers = try await handovers(of: leftovers)
        for leftover in leftovers { usage.add(listener: leftover.id, of: handovers[leftover.id]?.orphaned ?? []) }
        let running = try await inventory.tenant.runningDefinitions()
        for (key, process) in running {
            let needs = try await inventory.needs(key, of: process)
            let isLeftover = leftovers.contains { $0.id == process }
            try await usage.add(
                .init(reason: "a running instance may need it", needs: needs, isInstance: true, isLeftover: isLeftover)
            )
        }
        for leftover in leftovers where leftover.obstacle != nil {
            let needs = try await needs(of: leftover)
            try await usage.add(.init(reason: "the \(leftover.id) needs it", needs: needs, isLeftover: true))
        }
        var changes = moved
        for leftover in leftovers {
            let handover = handovers[leftover.id]
            if let event = usage.started[leftover.id], handover?.hasSuccessor != true {
                let reason = "a running instance may start it by the \(event), so its start events stay open"
                changes.append(Change(keeping: leftover.id, because: reason))
                continue
            }
            let isRunning = running.contains { $0.process == leftover.id }
            let reason =
                lasting[leftover.id] ?? (isRunning ? "it has running instances" : leftover.obstacle)
                ?? usage.reasons[leftover.id]
            var next = try await change(of: leftover, keptBecause: reason, isLasting: lasting[leftover.id] != nil)
            if case .retire = next.work, let handover, let awaited = usage.started[leftover.id] {
                next.warnings.append(handover.warning(of: awaited))
            }
            changes.append(next)
        }
        return changes
    }

    /// For each process among the leftovers that is not retired yet.
    private func handovers(of leftovers: [Leftover]) async throws -> [ItemID: Handover] {
        let taken = zip(contents.resources, contents.identities).flatMap { resource, ids -> Set<ItemID> in
            let new = ids.first { $0.kind == ItemID.process && inventory.item($0)?.isRetired != false }
            return new.map { Needs(ofFile: resource.stored.content, $0).startedBy } ?? []
        }
        var found: [ItemID: Handover] = [:]
        for leftover in leftovers where leftover.id.kind == ItemID.process {
            guard let item = leftover.item, !item.isRetired else { continue }
            found[item.id] = Handover(of: item.id, events: try await needs(of: leftover).startedBy, taken: Set(taken))
        }
        return found
    }

    private func change(of leftover: Leftover, keptBecause reason: String?, isLasting: Bool) async throws -> Change {
        guard let reason else {
            let work = leftover.item.map(Change.Work.deleteVersions) ?? leftover.setting.map(Change.Work.deleteSetting)
            return Change(action: .delete, id: leftover.id, work: work ?? .nothing)
        }
        var change = Change(keeping: leftover.id, because: reason)
        if let schedule = leftover.setting, schedule.kind == .schedule, !isLasting {
            let ended = schedule.ended
            if schedule.definition.member("database") != nil {
                // Only a deletion delivers what waits in its change table. It stays until those runs have started.
                if schedule.item.text("state") != "FINISHED" { change.work = .deleteSetting(schedule) }
            } else if !ended.definition.isEquivalent(to: schedule.definition) {
                change.work = .save(ended, replacing: schedule)
            }
            change.details.append("it takes no new runs")
        }
        guard let item = leftover.item, item.id.kind == ItemID.process, !leftover.isTaken else { return change }
        let hasStartEvents = try await needs(of: leftover).hasStartEvents
        guard item.isRetired || hasStartEvents || !isLasting else { return change }
        if !item.isRetired { change.work = .retire }
        let state = item.isRetired ? "is retired" : "is being retired"
        change.details.append("it \(state): neither events nor clients start it")
        return change
    }

    private func needs(of leftover: Leftover) async throws -> Needs {
        if let item = leftover.item { return try await inventory.needs(of: item.latest) }
        return leftover.setting.map { Needs(of: $0) } ?? Needs()
    }

    private func leftovers() async throws -> [Leftover] {
        func isUnclaimed(_ id: ItemID) -> Bool { !wanted.contains(id) && ownership.claimant(of: id) == nil }
        var found = current.reversed().filter { isUnclaimed($0.id) && ownership.own.hasMade($0) }.map {
            Leftover(id: $0.id, setting: $0, obstacle: $0.heldData(sparingUnread: mode != .discardingUnread))
        }
        for item in inventory.items where isUnclaimed(item.id) && ownership.own.marks[item.latest.whole] != nil {
            // A decision is a leftover of its own only if its file stays.
            guard item.id.kind != ItemID.decision || !isUnclaimed(item.latest.whole) else { continue }
            var areOwn: [Bool] = []
            for version in item.versions {
                areOwn.append(ownership.own.hasDeployed(version, try await inventory.source(of: version)))
            }
            // It goes with all its versions or not at all, since an older version would take over.
            let obstacle = areOwn.contains(false) ? "it has a version that this project did not deploy" : nil
            let leftover = Leftover(id: item.id, item: item, obstacle: obstacle, isTaken: areOwn.last == false)
            if item.id.kind != ItemID.decision || !leftover.isTaken && isSuperseded(item) { found.append(leftover) }
        }
        return found
    }

    /// Whether the files with this decision are older versions, or will be after the deployment.
    private func isSuperseded(_ decision: DeployedItem) -> Bool {
        let file = decision.latest.whole
        // Files of two projects may have one id, and an older ledger does not list the decisions in them.
        guard ownership.others.allSatisfy({ $0.isComplete || !$0.claims.contains(file) }) else { return false }
        return wanted.contains(file) || inventory.item(file)?.latest.key != decision.latest.key
    }

    /// What the project's folder needs, and everything in the tenant that is no leftover.
    private func usageByWhatStays(_ leftovers: [Leftover]) async throws -> Usage {
        var settings = current.filter { !SettingKind.referring.contains($0.kind) }
        for kind in SettingKind.referring { settings += try await inventory.settings(kind) }
        let ids = Set(leftovers.map(\.id))
        let files = zip(contents.resources, contents.identities.map { $0.first ?? ItemID(ItemID.process, "") })
        let services = files.filter { $1.kind == Needs.service }.flatMap { Needs.services(in: $0.file.content, id: $1) }
        var usage = try await Usage(
            inventory,
            settings: settings,
            wanted: wanted,
            leftovers: ids,
            services: Set(services)
        )
        for (resource, id) in files {
            let needs = Needs(ofFile: resource.stored.content, id)
            try await usage.add(.init(reason: "\(resource.path) needs it", needs: needs))
        }
        for setting in contents.settings + settings.filter({ !wanted.contains($0.id) && !ids.contains($0.id) }) {
            try await usage.add(.init(reason: "the \(setting.id) needs it", needs: Needs(of: setting)))
        }
        let taken = Set(leftovers.filter(\.isTaken).map(\.id))
        for item in inventory.items where !wanted.contains(item.id) && !item.isRetired {
            guard !ids.contains(item.id) && !ids.contains(item.latest.whole) || taken.contains(item.id) else {
                continue
            }
            try await usage.add(.init(reason: "the \(item.id) needs it", needs: inventory.needs(of: item.latest)))
        }
        for other in ownership.others {
            let decisions = Needs(names: other.claims.filter { $0.kind == ItemID.decision })
            try await usage.add(.init(reason: "\(other.title) has one of its decisions", needs: decisions))
        }
        return usage
    }
}

extension Setting {
    /// The data that would be lost with it.
    fileprivate func heldData(sparingUnread: Bool) -> String? {
        let counts = [("objectCount", "objects"), ("deadLetters", "dead letters"), ("queuedRuns", "queued runs")]
        if let held = counts.first(where: { item.member($0.0)?.integerValue ?? 0 > 0 }) { return "it has \(held.1)" }
        let lag = item.member("lagSeconds")?.integerValue
        guard kind == .subscription, sparingUnread, lag != 0 else { return nil }
        return "it \(lag == nil ? "may have" : "has") unread events; --discard-unread removes it all the same"
    }

    /// The schedule without its times or its trigger. Its queued runs still start, which a pause would prevent.
    fileprivate var ended: Setting {
        var fields = JSONFields(texts: ["cron": "@yearly", "timeZone": "UTC", "endsAt": "2000-01-01T00:00"])
        let isTimed = ["cron", "every", "at"].contains { definition.member($0) != nil }
        fields["overlap"] = isTimed ? nil : .string("allow")
        let kept =
            "processDefinitionId processDefinitionVersion variables overlap maxRunning keepRuns onFailure publish"
        for key in kept.split(separator: " ").map({ String($0) }) {
            if let value = definition.member(key) { fields[key] = value }
        }
        fields["description"] = .string("Its project no longer has it. Only its queued runs still start.")
        return Setting(kind: kind, name: name, definition: fields.value)
    }
}
