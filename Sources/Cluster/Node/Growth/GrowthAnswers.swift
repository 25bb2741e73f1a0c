import Basics
import Records
import ReplicaCore
import Synchronization

/// What the leader of group 0 needs to know of a member for `GrowthKeeper`.
struct GrowthAnswer: Sendable {
    /// Whether it waits to be given its role.
    var isJoining = false
    var isHeld = false
    /// Its monotonic time, in milliseconds.
    var time: Int64 = 0
    /// For each group that it leads, the milliseconds for which that group's thread has worked so far.
    var worked: [GroupID: Int64] = [:]

    /// The percentages of the time since an earlier answer.
    func loads(since earlier: GrowthAnswer) -> [GroupID: Int] {
        var loads: [GroupID: Int] = [:]
        for (group, total) in worked where time > earlier.time {
            loads[group] = earlier.worked[group].map { Int((total - $0) * 100 / (time - earlier.time)) }
        }
        return loads
    }
}

extension GrowthAnswer: BinaryCodable {
    func write(to writer: inout ByteWriter) {
        writer.write(isJoining)
        writer.write(isHeld)
        writer.write(time)
        writer.write(list: worked.keys.sorted())
        for group in worked.keys.sorted() { writer.write(worked[group, default: 0]) }
    }

    init(from reader: inout ByteReader) throws {
        self.init(isJoining: try reader.bool(), isHeld: try reader.bool(), time: try reader.int64())
        for group in try reader.list({ try $0.group() }) { worked[group] = try reader.int64() }
    }
}

/// Answers the leader of group 0, which asks only from feature level 6 on.
struct GrowthAnswers: NodeService {
    struct Question: EmptyPeerRequest {
        typealias Answer = GrowthAnswer
        static let kind: UInt8 = 173
    }

    let base: NodeBase

    init(_ base: NodeBase) {
        self.base = base
        // Before the first question, whose answer the leader keeps.
        base.groups.placement.isJoining.store(SelfPromotion.asksForRole(in: base.folder.path), ordering: .relaxed)
    }

    var peerHandlers: [PeerHandler] { [.atOnce(Question.self) { _, _ in base.growthAnswer }] }

    var metricsText: String {
        let samples = base.growthAnswer.worked.sorted { $0.key < $1.key }.map { group, worked in
            "thalweg_leader_busy_seconds_total{group=\"\(group)\"} \(Double(worked) / 1_000)\n"
        }
        guard !samples.isEmpty else { return "" }
        return "# HELP thalweg_leader_busy_seconds_total Time for which the thread of a group's leader has worked.\n"
            + "# TYPE thalweg_leader_busy_seconds_total counter\n" + samples.joined()
    }
}

extension NodeBase {
    var growthAnswer: GrowthAnswer {
        var answer = GrowthAnswer(
            isJoining: groups.placement.isJoining.load(ordering: .relaxed),
            isHeld: hold.isHeld,
            time: clock.now - WallTime(0)
        )
        for (group, view) in groups.views where group != .cluster && view.isLeader {
            answer.worked[group] = groups.threads.workedMilliseconds(of: group)
        }
        return answer
    }
}
