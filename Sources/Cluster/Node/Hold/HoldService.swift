import BackupCore
import Basics
package import Gateway
import RaftCore
import Records
import ReplicaCore
import Synchronization
import System

/// Passes the hold on to the other nodes, and lifts it for an operator. In a restored cluster, it also lifts it while
/// the original is gone.
package final class HoldService: Sendable {
    private struct Exchange: PeerRequest {
        /// The receiver's record, and whether it is the node that was restored.
        typealias Answer = (record: HoldRecord, mayWatch: Bool)
        static let kind: UInt8 = 42
        let record: HoldRecord

        init(_ record: HoldRecord) { self.record = record }
        init(from reader: inout ByteReader, group: GroupID) throws { record = try HoldRecord(from: &reader) }
        func write(to writer: inout ByteWriter) { record.write(to: &writer) }

        func write(answer: Answer, to writer: inout ByteWriter) {
            answer.record.write(to: &writer)
            writer.write(answer.mayWatch)
        }

        func answer(from reader: inout ByteReader) throws -> Answer {
            (try HoldRecord(from: &reader), try reader.isAtEnd || reader.bool())
        }
    }

    /// A backup location that hangs must not stop the cluster's work.
    private static let lookLimit = Duration.seconds(3)

    let base: NodeBase
    /// What each peer was last sent. One that restarts asks by itself.
    private let told = Mutex<[NodeID: HoldRecord]>([:])
    /// The peers that are known not to watch the original.
    private let bystanders = Mutex<Set<NodeID>>([])

    init(_ base: NodeBase) { self.base = base }

    package var hold: Hold { base.hold }

    /// - Returns: the members that have not confirmed it. They follow when they are connected again.
    package func lift() async throws -> [UInt64] {
        hold.change { $0.lift(now: base.clock.date) }
        try await hold.save()
        guard let link = base.link else { return [] }
        let others = base.groups.membership.configuration.allMembers.filter { $0 != base.node }
        return await tell(Array(others), over: link).map(\.rawValue).sorted()
    }

    private func spread(over link: ClusterLink) async {
        await every(.milliseconds(200)) {
            let (record, connected) = (hold.file.record, link.reach.connected)
            let behind = told.withLock { told in connected.filter { told[$0] != record } }
            if !behind.isEmpty { await tell(Array(behind), over: link) }
            let mayWatch = bystanders.withLock { connected.subtracting($0) }.subtracting([base.node])
            hold.setWatched(hold.file.sighting != nil || !mayWatch.isEmpty)
        }
    }

    /// - Returns: the peers that have not answered.
    @discardableResult
    private func tell(_ peers: [NodeID], over link: ClusterLink) async -> [NodeID] {
        let own = hold.file.record
        let answers = await link.askAll(Exchange(own), of: peers, timeout: .seconds(2)) { peer, theirs in
            if !theirs.mayWatch { bystanders.withLock { _ = $0.insert(peer) } }
            hold.change { $0.merge(theirs.record) }
            told.withLock { $0[peer] = own }
        }
        return peers.filter { answers[$0] == nil }
    }

    /// Every node looks into its own backup location for a running original. Only the node that was restored can
    /// conclude that it has stopped, since the same path may be another folder elsewhere.
    private func watchOriginal() async {
        guard await waitUntil(pause: .milliseconds(200), isDone: { hold.file.record != .joining }) else { return }
        guard let clusterID = hold.file.record.originalID else { return }
        let sighting = hold.file.sighting
        var watches: [String: OriginalWatch] = [:]
        if let own = base.configuration.backups?.directory { watches[own] = OriginalWatch([:]) }
        // What the restore saw is out of date once the hold has ended.
        if let sighting { watches[sighting.location] = hold.file.record.isProvisional ? .init(nil) : sighting.watch }
        var elapsed = sighting.map { NodeClock.wall - $0.time } ?? 0
        var (failures, wasProvisional) = (Set<String>(), hold.file.record.isProvisional)
        let slowPause: Int64 = watches.keys.contains { $0.hasPrefix("s3://") } ? 5_000 : 2_000
        await waitUntil(pause: .milliseconds(elapsed)) {
            guard hold.file.record.watchesOriginal, !watches.isEmpty else { return true }
            let copy = HeartbeatFolder.Copy(clusterID: base.folder.identity.clusterID, record: hold.file.record)
            for location in watches.keys.sorted() {
                do {
                    let found = try await offload { try HeartbeatFolder(location).beats(of: clusterID, for: copy) }
                    watches[location]?.observe(found, after: elapsed)
                } catch {
                    guard watches[location]?.verdict != .gone, failures.insert(location).inserted else { continue }
                    base.logger.warning("cannot tell whether the original still runs", metadata: ["error": "\(error)"])
                }
            }
            let verdict = await awaitingOldMachines(watches.values.map(\.verdict).max() ?? .undecided)
            if sighting == nil, !wasProvisional, hold.file.record.isProvisional {
                // The restored node has found the original stopped. Beats from before must not bring the hold back.
                (watches, wasProvisional) = (watches.mapValues { _ in OriginalWatch([:]) }, true)
            } else if sighting != nil || verdict == .running {
                hold.change { $0.note(verdict) }
            }
            // Only the pause counts: a slow read may return what the file held when it began.
            elapsed = hold.file.record.cause == nil ? slowPause : 500
            return false
        }
    }
}

extension HoldService: NodeService {
    package func register(in services: inout Services) { services[HoldService.self] = self }

    package func run() async {
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await self.watchOriginal() }
            tasks.addTask { await self.hold.retryFailedSaves() }
            if let link = base.link { tasks.addTask { await self.spread(over: link) } }
            if (try? await Task.sleep(for: Self.lookLimit)) != nil { hold.endLook() }
        }
    }

    package var peerHandlers: [PeerHandler] {
        [
            .atOnce(Exchange.self) { [hold] request, _ in
                hold.change { $0.merge(request.record) }
                return (hold.file.record, hold.file.sighting != nil)
            }
        ]
    }

    package var metricsText: String {
        let help = "1 while this node is held, and does nothing outside the cluster."
        return NodeMetrics.gauge("thalweg_held", help: help, [("", hold.isHeld ? "1" : "0")])
    }
}
