import Identifiers
import Records

/// Sends again what other groups have not acknowledged.
///
/// A receiver takes transfers in order only, so one that is lost makes it drop all behind it. The leader's upkeep sends
/// the first few again; when the last of those is acknowledged, more follow at once, until the outbox has no more. That
/// is remembered in memory alone: whoever forgets it begins again with the next upkeep.
final class Retransmission {
    /// What follows an acknowledgement at most.
    private static let windowCount = 128
    private static let windowBytes = 4 << 20

    /// For each group that may lack more, the last sequence that was sent again.
    private var ends: [GroupID: Int64] = [:]

    /// The oldest transfers to a group, at most `limit`.
    func begin(to target: GroupID, from source: GroupID, limit: Int, in state: any GroupState) throws
        -> [InternalCommand]
    {
        let records = try state.outbox(targetGroup: target, limit: limit)
        if records.count == limit { ends[target] = records.last?.sequence }
        return try records.map {
            .receive(try $0.withResources(from: state).content, sourceGroup: source, sequence: $0.sequence)
        }
    }

    /// What is to be sent now that a transfer has been acknowledged; mostly nothing.
    func resume(after sequence: Int64, to target: GroupID, from source: GroupID, in state: any GroupState) throws
        -> [InternalCommand]
    {
        guard ends[target] == sequence else { return [] }
        ends[target] = nil
        let rows = state.rows(OutboxRecord.self)
        let prefix: [IndexValue] = [.integer(Int64(target.rawValue))]
        var last = OutboxRecord.ID(targetGroup: target, sequence: sequence)
        var (commands, bytes) = ([InternalCommand](), 0)
        // One at a time, for each may be large.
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
