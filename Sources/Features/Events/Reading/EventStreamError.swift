package import Basics
package import HTTPAPI

/// Why events cannot be read.
package enum EventStreamError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Events after the cursor have been deleted.
    case expired(GroupID)
    /// The cursor is from a history that several restores have left behind.
    case abandoned
    /// May succeed later, or on another node.
    case unavailable(String)
    case failed(String)

    package var description: String {
        switch self {
        case .expired(let group):
            "The cursor is too old: events of group \(group) that follow it are no longer kept. Continue from "
                + "'earliest' or 'latest', and raise --history-retention or --history-megabytes to keep events longer"
        case .abandoned:
            "The cursor is from a history that a restore has given up, and it is unknown where the two part. Continue "
                + "from 'earliest' or 'latest'"
        case .unavailable(let reason): "Events cannot be read now: \(reason). Try again, or ask another node"
        case .failed(let reason): "Events cannot be read: \(reason)"
        }
    }

    package var problem: Problem {
        switch self {
        case .expired, .abandoned: Problem(status: 410, title: "CURSOR_EXPIRED", detail: description)
        case .unavailable: Problem(status: 503, title: "RESOURCE_EXHAUSTED", detail: description)
        case .failed: Problem(status: 500, title: "INTERNAL_SERVER_ERROR", detail: description)
        }
    }
}
