package import JSON
package import JobSchema

/// A kind of job that runners execute themselves. Each kind has a folder in `Runner/Jobs` and a line in
/// `BuiltInJobs.kinds`.
package protocol BuiltInJob: SendableMetatype {
    static var declaration: JobDeclaration { get }

    /// Does the work of one attempt. Blocking work belongs in `onOwnThread`, and calls `Attempt.check` between effects.
    ///
    /// - Parameter with: already validated against the declaration.
    /// - Throws: `JobFailure`, or `JobPostponed`.
    static func run(_ with: JobArguments, _ context: JobContext) async throws -> JSONValue
}

/// Returns a job to the cluster without using a retry.
package struct JobPostponed: Error {
    package let delay: Duration
    package let reason: String

    package init(by delay: Duration, reason: String) {
        self.delay = delay
        self.reason = reason
    }
}

package enum JobLimits {
    /// The size of a result as JSON.
    package static let resultBytes = 2 << 20
}
