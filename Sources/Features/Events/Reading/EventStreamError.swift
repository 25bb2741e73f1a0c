package import HTTPAPI
package import Identifiers

/// Why events cannot be read.
package enum EventStreamError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Events after the cursor have been deleted.
    case expired(GroupID)
    /// May succeed later, or on another node.
    case unavailable(String)
    case failed(String)

    package var description: String {
        switch self {
        case .expired(let group):
            "The cursor is too old: events of group \(group) that follow it are no longer kept. Continue from "
                + "'earliest' or 'latest', and raise --history-retention or --history-megabytes to keep events longer"
        case .unavailable(let reason): "Events cannot be read now: \(reason). Try again, or ask another node"
        case .failed(let reason): "Events cannot be read: \(reason)"
        }
    }

    package var problem: Problem {
        switch self {
        case .expired: Problem(status: 410, title: "CURSOR_EXPIRED", detail: description)
        case .unavailable: Problem(status: 503, title: "RESOURCE_EXHAUSTED", detail: description)
        case .failed: Problem(status: 500, title: "INTERNAL_SERVER_ERROR", detail: description)
        }
    }
}
