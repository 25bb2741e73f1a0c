package import BackupCore
import Basics
import Foundation
import JSON
import ProcessKit
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization
package import System

/// Makes a new cluster from the survivors of a lost majority (`docs/internals/backups.md`).
///
/// Runs one survivor without its API, takes a backup of the best replica of each group, and restores that. The old
/// data folders stay valid, so the old cluster can still be revived until the new one has taken work.
package struct Recovery: Sendable {
    private struct Survivor {
        var node: NodeID
        var excerpt: ReplicaExcerpt
    }

    /// How long the other nodes get to connect.
    package var patience = Duration.seconds(10)
    /// The first node of the new cluster; nil for a single server.
    package var founder: ClusterSettings?
    package var optionRoles = OptionRoles()
    /// For a takeover, the nodes that stay members.
    var returning = ReturningNodes()
    private let survivor: NodeConfiguration
    private let data: String
    private let progress: Restore.Progress

    package init(from survivor: NodeConfiguration, into data: String, progress: @escaping Restore.Progress) {
        self.survivor = survivor
        self.data = data
        self.progress = progress
    }

    /// - Parameter confirm: gets the plan in JSON, and throws unless the operator accepts it. May block.
    /// - Returns: a report in JSON.
    package func run(logger: Logger, confirm: @escaping @Sendable ([UInt8]) throws -> Void) async throws -> [UInt8] {
        guard let settings = try ClusterSettings.load(folder: survivor.dataFolder) else {
            throw NodeFailure("'\(survivor.dataFolder)' is not the data folder of a cluster's node")
        }
        try Restore.check(founder, replaces: settings.clusterID)
        guard !DataFolder.isLocked(survivor.dataFolder) else {
            throw NodeFailure("A server still uses '\(survivor.dataFolder)'. Stop it first")
        }
        let target = try RestoreTarget(path: data, survivor.installation)
        defer { target.discard() }
        progress("opening the survivor")
        let parts = try NodeParts(survivor, logger: logger)
        do {
            var report = try await recover(parts.replicaAccess, target, confirm)
            await parts.stop()
            let options = { try RecordedOptions.load(folder: survivor.dataFolder) }
            RecordedOptions.apply(options, to: data, as: founder, roles: optionRoles, noting: &report)
            return JSONValue.object(report).serialized()
        } catch {
            await parts.stop()
            throw error
        }
    }

    /// Recovers through a node that is running.
    func run(on access: ReplicaAccess, confirm: @escaping @Sendable ([UInt8]) throws -> Void) async throws -> [UInt8] {
        let target = try RestoreTarget(path: data, survivor.installation)
        defer { target.discard() }
        return JSONValue.object(try await recover(access, target, confirm)).serialized()
    }

    private func recover(
        _ access: ReplicaAccess,
        _ target: RestoreTarget,
        _ confirm: @escaping @Sendable ([UInt8]) throws -> Void
    ) async throws -> JSONObject {
        progress("looking for the other nodes")
        let members = access.base.groups.cluster.view.withLock { $0.membership.configuration.allMembers }
        let deadline = ContinuousClock.now + patience
        while ContinuousClock.now < deadline, !Set(access.nodes).isSuperset(of: members) {
            try await Task.sleep(for: .milliseconds(100))
        }
        let nodes = access.nodes
        let groups = try await survey(access, nodes)
        let hasMajority = groups.values.allSatisfy { $0.contains { $0.excerpt.hasQuorum || $0.excerpt.isConfirmed } }
        // The other side of a fork has later terms, so its replicas would be taken for the best. Without a leader it
        // confirms nothing, but still makes up a majority.
        if access.base.link?.conflict.oldCopy != nil,
            let other = groups.values.joined().first(where: \.excerpt.isConfirmed)?.node
                ?? (hasMajority ? nodes.dropFirst().first : nil)
        {
            throw NodeFailure(
                "Node \(other) still serves other data. Stop all nodes that have no alarm 'old-copy'"
            )
        }
        guard !hasMajority else {
            throw NodeFailure(
                "Every group still has a majority, so there is nothing to recover. Start this node again, and replace "
                    + "lost nodes with 'thalweg cluster replace'"
            )
        }
        let best = groups.compactMapValues { $0.max { $0.excerpt.isBehind($1.excerpt) }?.node }
        progress("copying the best replica of each group")
        let salvage = "\(data)/salvage"
        let pace = BackupThrottle(bytesPerSecond: .max, beside: access.base.folder)
        try await BackupWriter(access: access, folder: salvage, pace: pace, survivors: best).write()

        return try await offload {
            let backup = try BackupFolder(path: salvage)
            let restored = try RollForward(
                backup,
                until: nil,
                for: .salvage,
                into: data,
                with: survivor.installation,
                content: .survivors(access.services),
                progress: progress
            )
            try FileManager.default.removeItem(atPath: salvage)
            var report = restored.report
            report.set("survivors", Self.rows(groups, best: best))
            report.set("lostNodes", .array(members.filter { !nodes.contains($0) }.map { .whole($0.rawValue) }))
            report.set("brokenTransfers", .whole(restored.gaps.reduce(0) { $0 + $1.sequences.count }))
            let forked = restored.groups.filter { $0.foreignIndex != nil }
            report.set("forkedGroups", .array(forked.map { .whole($0.group.rawValue) }))
            if returning.addresses.isEmpty { report.set("histories", histories(beside: restored)) }
            try confirm(JSONValue.object(report).serialized())
            if let node = access.nodes.first(where: { !nodes.contains($0) }) {
                throw NodeFailure("Node \(node) has just come back. Run this again")
            }
            // Each group may have lost what followed its own last change.
            let ends = restored.groups.filter { $0.group != .cluster }.map { WallTime(reaching: $0.position.time) }
            try restored.announce(lostFrom: ends.filter { $0 > 0 }.min() ?? restored.time, knownUntil: nil, in: data)
            try saveHold(replacing: access.base.folder.identity.clusterID)
            try target.finish(restored.groups, as: founder, with: returning, noting: &report)
            return report
        }
    }

    private func saveHold(replacing clusterID: String) throws {
        // After a takeover, it is the old site that holds itself.
        guard founder?.clusterID != clusterID else { return }
        let hold = HoldFile(HoldRecord(recoveredFrom: clusterID, at: NodeClock.wall))
        try DataFolder.writeDurably(hold.encoded(), to: HoldFile.name, in: data)
    }

    /// Those in the survivor's backups; null if it has taken none, or their location does not respond. Blocks.
    private func histories(beside restored: RollForward) -> JSONValue {
        guard let marker = BackupMarker(in: survivor.dataFolder) else { return .null }
        progress("looking at the backups")
        let ends = restored.groups.map {
            ($0.group, EntryID(term: $0.position.appliedTerm, index: $0.position.appliedIndex))
        }
        let cluster = restored.backup.manifest.clusterID
        let found = Share.ask(marker.location, seconds: 60) {
            marker.histories(beside: Dictionary(uniqueKeysWithValues: ends), of: cluster) ?? .null
        }
        return found ?? .null
    }

    /// The healthy replicas of every group, in the order of `nodes`.
    private func survey(_ access: ReplicaAccess, _ nodes: [NodeID]) async throws -> [GroupID: [Survivor]] {
        let groups = try await access.groups(isCurrent: false)
        let request = ExcerptRequest(reader: 0, confirms: true)
        // Concurrently, because each request may time out waiting for its quorum.
        let found = await withTaskGroup(of: Survivor?.self) { tasks in
            for group in groups {
                for node in nodes {
                    tasks.addTask {
                        let answer = try? await access.excerpt(of: group, request, from: [node])
                        return answer.map { Survivor(node: node, excerpt: $0.excerpt) }
                    }
                }
            }
            var found: [Survivor] = []
            for await case let survivor? in tasks { found.append(survivor) }
            return found
        }
        let ordered = nodes.flatMap { node in found.filter { $0.node == node } }
        let replicas = Dictionary(grouping: ordered, by: \.excerpt.run.group)
        if let lost = groups.first(where: { replicas[$0] == nil }) {
            throw NodeFailure(
                "No survivor has an intact replica of group \(lost). Start all other survivors, or restore a backup"
            )
        }
        return replicas
    }

    private static func rows(_ groups: [GroupID: [Survivor]], best: [GroupID: NodeID]) -> JSONValue {
        let rows = groups.sorted { $0.key < $1.key }.flatMap { group, survivors in
            survivors.map { survivor in
                JSONValue(members: [
                    "group": .whole(group.rawValue),
                    "nodeId": .whole(survivor.node.rawValue),
                    "term": .whole(survivor.excerpt.lastTerm.rawValue),
                    "index": .whole(survivor.excerpt.lastIndex.rawValue),
                    "time": .time(WallTime(reaching: survivor.excerpt.time)),
                    "isBest": .bool(best[group] == survivor.node),
                ])
            }
        }
        return .array(rows)
    }
}
