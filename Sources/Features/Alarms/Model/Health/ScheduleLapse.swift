/// A schedule or trigger whose work does not happen as it should.
package struct ScheduleLapse: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        case skipped(count: Int64)
        /// `expect.successEvery` is broken.
        case overdue(seconds: Int64, isPaused: Bool)
        /// `expect.finishWithin` is broken.
        case slow(seconds: Int64, run: String)
        /// Events wait in its queue, the oldest for so long.
        case queued(count: Int64, seconds: Int64, isPaused: Bool)
        case deadLetters(count: Int64)
    }

    package let schedule: String
    package let tenant: String?
    package let kind: Kind

    /// - Parameter tenant: nil for the default tenant.
    package init(schedule: String, tenant: String?, kind: Kind) {
        self.schedule = schedule
        self.tenant = tenant
        self.kind = kind
    }

    package var queueSeconds: Int64 { if case .queued(_, let seconds, _) = kind { seconds } else { 0 } }
    package var deadLetters: Int64 { if case .deadLetters(let count) = kind { count } else { 0 } }
}
