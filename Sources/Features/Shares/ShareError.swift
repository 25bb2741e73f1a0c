import HTTPAPI
import Objects
import StateMachine

/// Why an operation on shared files failed. Each protocol maps the kinds to its own codes.
package struct ShareError: Error, CustomStringConvertible {
    package enum Kind: Sendable {
        /// A name or another argument is not allowed.
        case invalid
        /// The login is wrong, or no longer valid.
        case unauthorized
        case forbidden
        case notFound
        /// Something is in the way of a new file or folder.
        case exists
        /// The folder of a new file is missing, a folder is not empty, or the like.
        case conflict
        /// A precondition of the client does not hold.
        case conditionFailed
        case locked
        case tooLarge
        /// A quota is used up, or the disk is full.
        case noSpace
        /// Too many requests or failed logins. It may work in a moment.
        case throttled
        /// It may work later, or on another node.
        case unavailable
        /// The change may or may not have been made.
        case unknownOutcome
        /// The client sent too slowly.
        case timedOut
        case failed
    }

    private static let statuses: [Kind: Int] = [
        .invalid: 400, .unauthorized: 401, .forbidden: 403, .notFound: 404, .exists: 405, .timedOut: 408,
        .conflict: 409, .conditionFailed: 412, .tooLarge: 413, .locked: 423, .throttled: 429, .failed: 500,
        .unavailable: 503, .unknownOutcome: 504, .noSpace: 507,
    ]

    package let kind: Kind
    /// For the user. It may contain names that they sent, but no control characters.
    package let description: String

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = String(description.unicodeScalars.map { $0.value < 0x20 ? "?" : Character($0) })
    }

    /// Classifies whatever an operation of a `Share` has thrown.
    package init(_ error: any Error) {
        switch error {
        case let error as ShareError: self = error
        case let problem as Problem:
            self.init(Self.statuses.first { $0.value == problem.status }?.key ?? .failed, problem.detail)
        case let rejection as Rejection: self.init(Self.kind(of: rejection), rejection.reason)
        default: self.init(.failed, "\(error)")
        }
    }

    /// In HTTP, and in the audit log.
    package var status: Int { Self.statuses[kind] ?? 500 }

    private static func kind(of rejection: Rejection) -> Kind {
        switch rejection.code {
        case .invalidArgument: .invalid
        case .forbidden: .forbidden
        case .notFound: .notFound
        case .alreadyExists: .conditionFailed
        case .invalidState: rejection.isLocked ? .locked : rejection.needsFeatureLevel ? .unavailable : .conflict
        case .resourceExhausted: .unavailable
        }
    }
}
