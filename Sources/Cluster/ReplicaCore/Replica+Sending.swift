import Identifiers
import RaftCore

/// Empty appends that only announce a commit, held back in case the next entries make them unnecessary.
struct CommitNotices {
    /// At most one for each follower, the newest.
    var messages: [RaftMessage] = []
    /// When they are sent anyway; nil if there are none.
    var departure: WallTime?
}

/// Sending messages. A leader that commits a batch is usually about to send the next, which also carries the commit
/// index; a separate notice would wake every follower twice per batch. So a commit notice waits a few milliseconds.
/// Followers apply slightly later, and no client waits for that.
extension Replica {
    func send(_ messages: [RaftMessage]) {
        guard limits.commitNoticeMilliseconds > 0, raft.role == .leader else {
            sendNotices()
            if !messages.isEmpty { actions.append(.send(messages)) }
            return
        }
        var leaving: [RaftMessage] = []
        for message in messages {
            let waiting = notices.messages.firstIndex { $0.to == message.to }
            if isNotice(message) {
                if let waiting { notices.messages.remove(at: waiting) }
                notices.messages.append(message)
                continue
            }
            if let waiting {
                let notice = notices.messages.remove(at: waiting)
                // An append supersedes the notice. Before any other message, send it to keep the order.
                if case .appendRequest = message.body {} else { leaving.append(notice) }
            }
            leaving.append(message)
        }
        if notices.messages.isEmpty {
            notices.departure = nil
        } else if notices.departure == nil {
            notices.departure = time + limits.commitNoticeMilliseconds
        }
        if !leaving.isEmpty { actions.append(.send(leaving)) }
    }

    /// Whether a message only carries the commit index, for a follower believed to have all entries.
    private func isNotice(_ message: RaftMessage) -> Bool {
        guard case .appendRequest(let request) = message.body else { return false }
        return request.entries.isEmpty && request.previous.index == raft.lastIndex
    }

    func sendNoticesIfDue() {
        if let departure = notices.departure, time >= departure { sendNotices() }
    }

    private func sendNotices() {
        guard !notices.messages.isEmpty else { return }
        actions.append(.send(notices.messages))
        notices = CommitNotices()
    }
}
