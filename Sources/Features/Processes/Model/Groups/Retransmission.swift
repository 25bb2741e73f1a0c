import Basics
import Records

/// Resends transfers that other groups have not acknowledged.
///
/// A receiver accepts transfers only in order, so it drops all that follow a lost one. The leader's periodic
/// maintenance resends the first few. When the last of those is acknowledged, more follow immediately, until the outbox
/// is empty. This state is only in memory; if it is lost, the next maintenance starts again.
final class Retransmission {
    typealias Sending = (command: InternalCommand, to: GroupID)

    /// The number of groups that are sent to at once.
    private static let waveWidth = 32
    /// The most that is sent after one acknowledgement.
    private static let windowCount = 128
    private static let windowBytes = 4 << 20

    /// For each group that may be missing more, the last sequence that was resent.
    private var ends: [GroupID: Int64] = [:]
    /// The last group that a wave has reached; nil when it has reached all.
    private var reached: GroupID?
    /// The maximum number of transfers that this wave sends to each group.
    private var waveLimit = 0

    /// The oldest transfers to the next groups that are missing some, at most `limit` to each. Groups are served in a
    /// wave that advances as they acknowledge, because a thousand that woke at once would miss their heartbeats.
    func wave(from source: GroupID, limit: Int, in state: any GroupState) throws -> [Sending] {
        let isInProgress = reached != nil
        waveLimit = limit
        let found = try advance(by: Self.waveWidth, from: source, limit: limit, in: state)
        return found.isEmpty && isInProgress ? try wave(from: source, limit: limit, in: state) : found
    }

    /// The transfers to send after a group's acknowledgement; usually none.
    func continueWave(after target: GroupID, from source: GroupID, in state: any GroupState) throws -> [Sending] {
        guard reached != nil, try state.outbox(targetGroup: target, limit: 1).isEmpty else { return [] }
        return try advance(by: 1, from: source, limit: waveLimit, in: state)
    }

    private func advance(by count: Int, from source: GroupID, limit: Int, in state: any GroupState) throws -> [Sending]
    {
        var (found, left) = ([Sending](), count)
        while left > 0 {
            let last = reached.map { GroupLinkRecord(group: $0).id }
            let links = try state.rows(GroupLinkRecord.self).scan(after: last, limit: left)
            let isEnd = links.count < left
            for link in links {
                let commands = try begin(to: link.group, from: source, limit: limit, in: state)
                found += commands.map { ($0, link.group) }
                if !commands.isEmpty { left -= 1 }
            }
            reached = isEnd ? nil : links.last?.group
            if isEnd { break }
        }
        return found
    }

    /// The oldest transfers to a group, at most `limit`.
    private func begin(to target: GroupID, from source: GroupID, limit: Int, in state: any GroupState) throws
        -> [InternalCommand]
    {
        let records = try state.outbox(targetGroup: target, limit: limit)
        if records.count == limit { ends[target] = records.last?.sequence }
        return try records.map {
            .receive(try $0.withResources(from: state).content, sourceGroup: source, sequence: $0.sequence)
        }
    }

    /// The transfers to send after one was acknowledged; usually none.
    func resume(after sequence: Int64, to target: GroupID, from source: GroupID, in state: any GroupState) throws
        -> [InternalCommand]
    {
        guard ends[target] == sequence else { return [] }
        ends[target] = nil
        let rows = state.rows(OutboxRecord.self)
        let prefix: [IndexValue] = [.integer(Int64(target.rawValue))]
        var last = OutboxRecord.ID(targetGroup: target, sequence: sequence)
        var (commands, bytes) = ([InternalCommand](), 0)
        // One at a time, because each may be large.
        while let record = try rows.scan(OutboxRecord.target, prefix, after: last, limit: 1).first {
            guard commands.count < Self.windowCount, bytes < Self.windowBytes else {
                ends[target] = last.sequence
                break
            }
            let content = try record.withResources(from: state).content
            commands.append(.receive(content, sourceGroup: source, sequence: record.sequence))
            (last, bytes) = (record.id, bytes + content.heldBytes)
        }
        return commands
    }
}
