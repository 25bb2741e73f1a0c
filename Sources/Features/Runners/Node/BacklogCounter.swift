import Basics
import Gateway
import Node
import Records
import StateStore
import Synchronization
import System

/// Counts the jobs that further runners could do, in the groups' saved states (`docs/internals/runners.md`).
final class BacklogCounter: Sendable {
    /// A count is reused for a second, and for this multiple of its duration, so that callers cannot load the node.
    private static let reuseFactor = 20
    private static let metricInterval = Duration.seconds(10)
    private static let metricRestFactor = 200

    private let node: NodeContext
    private let counts = Mutex<[GroupID: (task: Task<[JobDemand], any Error>, until: ContinuousClock.Instant?)]>([:])
    /// Of the groups that this node leads.
    private let led = Mutex<[JobDemand]>([])

    init(_ node: NodeContext) { self.node = node }

    /// Of the whole cluster; nil if a group cannot be counted, since a part would scale runners down.
    func demand() async -> [JobDemand]? {
        var all: [JobDemand] = []
        for runner in node.groups.instances {
            var found = await count(runner.group)
            for peer in node.peers(having: runner) where found == nil {
                found = try? await node.ask(BacklogRequest(group: runner.group), of: peer, timeout: .seconds(10))
            }
            guard let found else { return nil }
            all += found
        }
        return withoutHeld(all)
    }

    private func withoutHeld(_ all: [JobDemand]) -> [JobDemand] {
        guard node.hold.isHeld else { return all }
        return all.map { JobDemand(tenantID: $0.tenantID, type: $0.type, waiting: 0, running: $0.running) }
    }

    /// Nil unless this node has a replica that follows a leader.
    private func count(_ group: GroupID) async -> [JobDemand]? {
        guard let runner = node.groups[group], !runner.isElsewhere,
            runner.view.withLock({ $0.leader != nil && $0.damage == nil }),
            let file = node.savedStates.first(where: { $0.group == group })?.file
        else { return nil }
        let task = counts.withLock { counts in
            if let known = counts[group], known.until.map({ .now < $0 }) ?? true { return known.task }
            let task = Task { [self] in
                let (start, now) = (ContinuousClock.now, GroupTime(by: node.clock.date))
                defer {
                    let until = .now + max(.seconds(1), (.now - start) * Self.reuseFactor) as ContinuousClock.Instant
                    self.counts.withLock { $0[group]?.until = until }
                }
                return try await offload { try JobDemand.count(in: file, now: now, admitsJobs: group == 1) }
            }
            counts[group] = (task, nil)
            return task
        }
        return try? await task.value
    }

    var peerHandler: PeerHandler {
        PeerHandler(BacklogRequest.self) { request, _ in await self.count(request.group) }
    }

    // MARK: The metric

    func run() async {
        var pause = Duration.seconds(1)
        await every(pause, sleepsFirst: true) {
            let start = ContinuousClock.now
            var all: [JobDemand] = []
            for (group, view) in node.groups.views where view.isLeader && group != .cluster {
                all += await count(group) ?? []
            }
            led.withLock { [all] in $0 = all }
            pause = min(max(Self.metricInterval, (.now - start) * Self.metricRestFactor), .seconds(60))
        }
    }

    var metricsText: String {
        RunnerBacklog(withoutHeld(led.withLock { $0 })).metricsText(hidesNames: node.configuration.hasTenants)
    }
}

/// Asks for the count of a group that this node has no replica of.
private struct BacklogRequest: PeerRequest {
    static let kind: UInt8 = 162
    let group: GroupID

    init(group: GroupID) { self.group = group }
    init(from reader: inout ByteReader, group: GroupID) { self.group = group }
    func write(to writer: inout ByteWriter) {}

    func write(answer: [JobDemand]?, to writer: inout ByteWriter) {
        writer.write(answer) { writer, all in
            writer.write(UInt64(all.count))
            for item in all {
                writer.write(item.tenantID)
                writer.write(item.type)
                writer.write(item.waiting)
                writer.write(item.running)
            }
        }
    }

    func answer(from reader: inout ByteReader) throws -> [JobDemand]? {
        try reader.optional { try $0.list(Self.demand) }
    }

    private static func demand(_ reader: inout ByteReader) throws -> JobDemand {
        try JobDemand(
            tenantID: reader.string(),
            type: reader.string(),
            waiting: reader.int64(),
            running: reader.int64()
        )
    }
}
