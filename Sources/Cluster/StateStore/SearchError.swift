/// Why a search or another query was not answered.
package enum SearchError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The request is invalid, which is the caller's fault. The text says why.
    case invalid(String)
    /// It took longer than a query may, or no connection became free within that time.
    case timeLimit
    /// The pool was closed, because the node stops or the state was replaced.
    case closed

    package var description: String {
        switch self {
        case .invalid(let reason): reason
        case .timeLimit: "The query exceeded its time limit. Narrow its filter"
        case .closed: "The state was closed"
        }
    }
}
