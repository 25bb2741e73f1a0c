import Basics
import Foundation
import Gateway
import JSON
import RaftCore
import ReplicaCore
import StateMachine
import System

/// Lets a standby node take over from a lost main site (`docs/internals/backups.md`).
///
/// The command and the server talk through files in the data folder, which works without a quorum and takes the same
/// access as a recovery.
package enum Takeover {
    private static let requestName = "takeover"
    /// Exists while the server works, and names the current step.
    private static let progressName = "takeover-progress"
    /// The request's content if the server is to wait for a confirmation.
    private static let asking = "ask"
    /// What would be kept and lost. The command deletes it to decline, and renames it to confirm.
    private static let planName = "takeover-plan"
    private static let confirmedName = "takeover-confirmed"
    /// How long the server waits for that, since the command may have been killed.
    private static let confirmationTimeout = Duration.seconds(900)
    /// Why the server has not taken over.
    private static let failureName = "takeover-failure"
    /// What was kept and lost. It is part of the new data, so that it exists exactly if the takeover has happened.
    static let reportName = "takeover-report.json"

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
    /// - Parameter confirm: gets the plan in JSON, and throws unless the operator accepts it; nil if they already have.
    /// - Returns: a report in JSON.
    package static func request(folder: String, progress: Restore.Progress, confirm: (([UInt8]) throws -> Void)?)
        async throws -> [UInt8]
    {
        let epoch = try check(folder: folder).epoch
        func exists(_ name: String) -> Bool { access("\(folder)/\(name)", F_OK) == 0 }
        func hasTakenOver() -> Bool { (try? ClusterSettings.load(folder: folder))?.epoch ?? epoch != epoch }
        for name in [failureName, planName] { unlink("\(folder)/\(name)") }
        try DataFolder.writeDurably(confirm == nil ? "" : asking, to: requestName, in: folder)
        defer { unlink("\(folder)/\(requestName)") }
        // The lock is probed last, and not once the server restarts, which would find it taken.
        while exists(requestName) || exists(progressName), !FolderReplacement.isDue(folder: folder),
            DataFolder.isLocked(folder)
        {
            if let step = DataFolder.readText("\(folder)/\(progressName)"), step != asking { progress(step) }
            // Until the request is taken, a plan is that of an earlier command.
            if let confirm, !exists(requestName),
                let plan = try DataFolder.readFile("\(folder)/\(planName)", limit: 64 << 20)
            {
                defer { unlink("\(folder)/\(planName)") }
                try confirm(plan)
                rename("\(folder)/\(planName)", "\(folder)/\(confirmedName)")
            }
            try await Task.sleep(for: .milliseconds(50))
        }
        if let failure = try DataFolder.readFile("\(folder)/\(failureName)", limit: 1 << 20) {
            throw NodeFailure(String(decoding: failure, as: UTF8.self))
        }
        guard FolderReplacement.isUnderWay(folder: folder) || hasTakenOver() else {
            throw NodeFailure("The server stopped before it had taken over; read its log, start it, and try again")
        }
        progress("restarting the server")
        let deadline = ContinuousClock.now + .seconds(120)
        while FolderReplacement.isUnderWay(folder: folder) {
            guard ContinuousClock.now < deadline else {
                throw NodeFailure(
                    "The new data is ready, but the server has not restarted. Restart it to finish the takeover; "
                        + "'\(folder)/\(reportName)' then says what is lost"
                )
            }
            try await Task.sleep(for: .milliseconds(50))
        }
        guard let report = try DataFolder.readFile("\(folder)/\(reportName)", limit: 64 << 20) else {
            throw NodeFailure("Another node has taken over meanwhile, and this one has rejoined it")
        }
        return report
    }

    // MARK: The server

    /// Serves requests until cancelled.
    static func serve(_ settings: ClusterSettings, _ replicas: ReplicaAccess) async {
        let (folder, logger) = (replicas.base.folder.path, replicas.base.logger)
        // The operator may have changed their mind since an earlier process was asked.
        for name in [requestName, progressName, planName] { unlink("\(folder)/\(name)") }
        _ = try? await offload { try FolderReplacement.clear(.takeover, in: folder) }
        await waitUntil(pause: .milliseconds(250), sleepsFirst: true) {
            guard rename("\(folder)/\(requestName)", "\(folder)/\(progressName)") == 0 else { return false }
            defer { unlink("\(folder)/\(progressName)") }
            for name in [failureName, confirmedName] { unlink("\(folder)/\(name)") }
            do {
                let asks = DataFolder.readText("\(folder)/\(progressName)") == asking
                try await prepare(settings, replicas, asks: asks)
                // A later epoch would discard all that the other node has acknowledged.
                if let reason = replicas.base.link?.conflict.reason { throw NodeFailure(reason) }
                try FolderReplacement.commit(.takeover, in: folder)
                logger.warning("took over from the main site")
                return true
            } catch {
                logger.error("cannot take over", metadata: ["error": "\(error)"])
                _ = try? await offload { try FolderReplacement.clear(.takeover, in: folder) }
                try? DataFolder.writeDurably("\(error)", to: failureName, in: folder)
            }
            return false
        }
    }

    /// Prepares the first folder of the next epoch.
    private static func prepare(_ settings: ClusterSettings, _ replicas: ReplicaAccess, asks: Bool) async throws {
        let (base, folder) = (replicas.base, replicas.base.folder.path)
        let members = base.groups.membership
        let standby = try standbyNodes(base)
        try FolderReplacement.checkMovable(folder)
        var founder = settings
        founder.origin = .founder
        founder.members = [ClusterMember(node: settings.nodeID, address: settings.address)]
        // From the clock, so that of two takeovers that know nothing of each other, the later one wins.
        founder.epoch = max(settings.epoch + 1, base.clock.date.rawValue)

        let path = try FolderReplacement.clear(.takeover, in: folder)
        var recovery = Recovery(from: base.configuration, into: path) { step in
            try? DataFolder.writeDurably(step, to: progressName, in: folder)
        }
        (recovery.founder, recovery.patience) = (founder, .seconds(2))
        recovery.returning = ReturningNodes(
            addresses: members.addresses.filter { $0.node != base.node },
            standby: Set(members.configuration.allMembers).subtracting(standby)
        )
        let result = try await recovery.run(on: replicas) { plan in
            if asks {
                try awaitConfirmation(of: JSONValue.object(addingSilence(to: plan, base)).serialized(), in: folder)
            }
        }
        var report = try addingSilence(to: result, base)
        let live = replicas.nodes.filter(standby.contains)
        let voters = base.groups.voters(among: live + standby.sorted().filter { !live.contains($0) })
        if voters.count > 1 { try SelfPromotion.request(Array(voters.dropFirst()), folder: path) }
        report.set("data", .string(folder))
        report.set("epoch", .int(founder.epoch))
        report.set("voters", .array(voters.sorted().map { .whole($0.rawValue) }))
        report.set("keptIn", .string(FolderReplacement.keptName(epoch: founder.epoch)))
        try DataFolder.writeDurably(JSONValue.object(report).serialized(), to: reportName, in: path)
    }

    /// Adds how long this node has not heard from the main site: null if it has not since it started.
    private static func addingSilence(to document: [UInt8], _ base: NodeBase) throws -> JSONObject {
        var report = try JSONParser.parse(document).objectValue ?? JSONObject()
        report.set("silenceSeconds", base.groups.cluster.lag.silence.map { .int($0 / 1_000) } ?? .null)
        return report
    }

    /// Blocks until the command has confirmed the plan, and throws if it does not.
    private static func awaitConfirmation(of plan: [UInt8], in folder: String) throws {
        func exists(_ name: String) -> Bool { access("\(folder)/\(name)", F_OK) == 0 }
        try DataFolder.writeDurably(plan, to: planName, in: folder)
        let deadline = ContinuousClock.now + confirmationTimeout
        while exists(planName), !exists(requestName), .now < deadline { Thread.sleep(forTimeInterval: 0.05) }
        unlink("\(folder)/\(planName)")
        guard unlink("\(folder)/\(confirmedName)") == 0 else {
            throw NodeFailure("The takeover was declined, or not confirmed in time, so nothing was changed")
        }
    }

    /// - Throws: unless this node is one of them, and the main site is gone.
    private static func standbyNodes(_ base: NodeBase) throws -> Set<NodeID> {
        let members = base.groups.membership.configuration
        let electorates = base.groups.all.map(\.topology.members)
        var standby = base.groups.placement.table?.standby ?? Set(members.learners)
        // During a switch-over the table calls the old main site the standby, and either site may be the one left.
        if !standby.contains(base.node), !standby.isDisjoint(with: electorates.flatMap(\.allVoters)) {
            standby = Set(members.allMembers).subtracting(standby)
        }
        guard standby.contains(base.node) else {
            let report = "\(base.folder.path)/\(reportName)"
            throw NodeFailure(
                "Node \(base.node) is not a standby node; run this on one, or use 'thalweg recover'"
                    + (access(report, F_OK) == 0 ? ". It has taken over before, and '\(report)' has the report" : "")
            )
        }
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
