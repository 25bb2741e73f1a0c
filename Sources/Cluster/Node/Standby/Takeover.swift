import Foundation
import Gateway
import Identifiers
import JSON
import Logging
import RaftCore
import ReplicaCore
import StateMachine

/// Lets a standby node take over from a lost main site (`docs/internals/standby.md`).
///
/// The command and the server talk through files in the data folder, which works without a quorum and takes the same
/// access as a recovery.
package enum Takeover {
    private static let requestName = "takeover"
    /// Exists while the server works, and names the current step.
    private static let progressName = "takeover-progress"
    /// The report in JSON, or an object with `error`.
    private static let resultName = "takeover-result"

    // MARK: The command

    /// The settings of the node whose server would take over.
    ///
    /// - Throws: if the folder is not that of a running cluster node.
    package static func check(folder: String) throws -> ClusterSettings {
        guard let settings = try ClusterSettings.load(folder: folder) else {
            throw NodeFailure("'\(folder)' is not the data folder of a cluster's node; correct --data")
        }
        try ClusterOpening.checkOwner(of: folder)
        guard DataFolder.isLocked(folder) else {
            throw NodeFailure("No server runs in '\(folder)'; start all nodes of the standby site first")
        }
        return settings
    }

    /// Asks the server to take over, and waits until it has restarted with the new data.
    ///
    /// - Returns: a report in JSON.
    package static func request(folder: String, progress: Restore.Progress) async throws -> [UInt8] {
        let epoch = try check(folder: folder).epoch
        func exists(_ name: String) -> Bool { access("\(folder)/\(name)", F_OK) == 0 }
        unlink("\(folder)/\(resultName)")
        try DataFolder.writeDurably("", to: requestName, in: folder)
        defer { unlink("\(folder)/\(requestName)") }
        while !exists(resultName) {
            let isWorking = (exists(requestName) || exists(progressName)) && DataFolder.isLocked(folder)
            guard isWorking || exists(resultName) else {
                throw NodeFailure("The server stopped during the takeover; read its log, start it, and try again")
            }
            if let step = DataFolder.readText("\(folder)/\(progressName)"), !step.isEmpty { progress(step) }
            try await Task.sleep(for: .milliseconds(50))
        }
        let result = try DataFolder.readFile("\(folder)/\(resultName)", limit: 64 << 20) ?? []
        if let error = try JSONParser.parse(result).objectValue?["error"]?.stringValue { throw NodeFailure(error) }
        progress("restarting the server")
        let deadline = ContinuousClock.now + .seconds(120)
        while (try? ClusterSettings.load(folder: folder))?.epoch ?? epoch == epoch {
            guard ContinuousClock.now < deadline else {
                throw NodeFailure("The new data is ready, but the server has not restarted; restart it by hand")
            }
            try await Task.sleep(for: .milliseconds(50))
        }
        return result
    }

    // MARK: The server

    /// Serves requests until cancelled.
    static func serve(_ settings: ClusterSettings, _ replicas: ReplicaAccess) async {
        let (folder, logger) = (replicas.base.folder.path, replicas.base.logger)
        // The operator may have changed their mind since an earlier process was asked.
        for name in [requestName, progressName] { unlink("\(folder)/\(name)") }
        while (try? await Task.sleep(for: .milliseconds(250))) != nil {
            guard rename("\(folder)/\(requestName)", "\(folder)/\(progressName)") == 0 else { continue }
            defer { unlink("\(folder)/\(progressName)") }
            do {
                let report = try await takeOver(settings, replicas)
                try FolderReplacement.commit(in: folder)
                try DataFolder.writeDurably(report, to: resultName, in: folder)
                return logger.warning("took over from the main site")
            } catch {
                logger.error("cannot take over", metadata: ["error": "\(error)"])
                _ = try? FolderReplacement.begin(in: folder)
                let result = JSONValue(members: ["error": .string("\(error)")])
                try? DataFolder.writeDurably(result.serialized(), to: resultName, in: folder)
            }
        }
    }

    /// Prepares the first folder of the next epoch.
    private static func takeOver(_ settings: ClusterSettings, _ replicas: ReplicaAccess) async throws -> [UInt8] {
        let (base, folder) = (replicas.base, replicas.base.folder.path)
        let members = base.groups.membership
        let standby = try standbyNodes(base)
        try FolderReplacement.checkMovable(folder)
        var founder = settings
        founder.origin = .founder
        founder.members = [ClusterMember(node: settings.nodeID, address: settings.address)]
        // From the clock, so that of two takeovers that know nothing of each other, the later one wins.
        founder.epoch = max(settings.epoch + 1, base.clock.now.rawValue)

        let path = try FolderReplacement.begin(in: folder)
        var recovery = Recovery(from: base.configuration, into: path) { step in
            try? DataFolder.writeDurably(step, to: progressName, in: folder)
        }
        (recovery.founder, recovery.patience) = (founder, .seconds(2))
        recovery.returning = ReturningNodes(
            addresses: members.addresses.filter { $0.node != base.node },
            standby: Set(members.configuration.allMembers).subtracting(standby)
        )
        var report = try JSONParser.parse(await recovery.run(on: replicas)).objectValue ?? JSONObject()
        let live = replicas.nodes.filter(standby.contains)
        let voters = StandbySite.voters(among: live + standby.sorted().filter { !live.contains($0) })
        if voters.count > 1 { try SelfPromotion.request(Array(voters.dropFirst()), folder: path) }
        report.set("data", .string(folder))
        report.set("epoch", .int(founder.epoch))
        report.set("voters", .array(voters.sorted().map { .whole($0.rawValue) }))
        report.set("keptIn", .string(FolderReplacement.keptName(epoch: founder.epoch)))
        return JSONValue.object(report).serialized()
    }

    /// - Throws: unless this node is one of them, and the main site is gone.
    private static func standbyNodes(_ base: NodeBase) throws -> Set<NodeID> {
        let members = base.groups.membership.configuration
        guard base.groups.clusterLevel >= PlacementTable.standbyLevel else {
            throw NodeFailure("The cluster's upgrade was not finished; use 'thalweg recover' instead")
        }
        let standby = base.groups.placement.table?.standby ?? Set(members.learners)
        guard standby.contains(base.node) else {
            throw NodeFailure("Node \(base.node) is not a standby node; run this on one, or use 'thalweg recover'")
        }
        let electorates = base.groups.all.map(\.topology.members)
        guard let reach = base.link?.reach, !electorates.allSatisfy(reach.hasQuorum) else {
            throw NodeFailure("The main site still responds; use 'thalweg cluster switch-over', which loses nothing")
        }
        return standby
    }
}

/// The other members of a cluster after a takeover. They begin as learners without any data.
struct ReturningNodes: Sendable {
    var addresses: [Membership.Address] = []
    /// The nodes of the old main site.
    var standby: Set<NodeID> = []
}
