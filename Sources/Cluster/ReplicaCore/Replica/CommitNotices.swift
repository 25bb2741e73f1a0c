import Basics
import RaftCore

/// Empty appends that only announce a commit. A leader that commits a batch is usually about to send the next, which
/// also carries the commit index; a separate notice would wake every follower twice per batch. So a notice waits a few
/// milliseconds. Followers apply slightly later, and no client waits for that.
struct CommitNotices {
    /// At most one for each follower, the newest.
    private var held: [RaftMessage] = []
    /// When they are sent anyway; nil if there are none.
    private(set) var departure: WallTime?

    /// Keeps the notices among a leader's messages, and returns what is to be sent now.
    mutating func holdBack(from messages: [RaftMessage], lastIndex: LogIndex, until time: WallTime) -> [RaftMessage] {
        var leaving: [RaftMessage] = []
        for message in messages {
            let earlier = held.firstIndex { $0.to == message.to }.map { held.remove(at: $0) }
            guard case .appendRequest(let request) = message.body else {
                // An append supersedes the notice. Before any other message, send it to keep the order.
                if let earlier { leaving.append(earlier) }
                leaving.append(message)
                continue
            }
            let isNotice = request.entries.isEmpty && request.previous.index == lastIndex
            if isNotice { held.append(message) } else { leaving.append(message) }
        }
        departure = held.isEmpty ? nil : departure ?? time
        return leaving
    }

    mutating func takeAll() -> [RaftMessage] {
        departure = nil
        return exchange(&held, with: [])
    }
}
