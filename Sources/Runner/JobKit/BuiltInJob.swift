package import JSON
package import JobSchema

/// A kind of job that runners execute themselves. Each kind has a folder in `Runner/Jobs` and a line in
/// `BuiltInJobs.kinds`.
package protocol BuiltInJob: SendableMetatype {
    static var declaration: JobDeclaration { get }

    /// Does the work of one attempt. Blocking work belongs in `onOwnThread`, and calls `Attempt.check` between effects.
    ///
    /// - Parameter with: already validated against the declaration.
    /// - Throws: `JobFailure`, `JobPostponed` or `OutcomeUnknown`.
    static func run(_ with: JobArguments, _ context: JobContext) async throws -> JSONValue

    /// Whether an attempt may be cut off anywhere and made again, without any effect happening twice. A stopping runner
    /// finishes all other jobs. There is no default, so that every kind has to decide.
    static func isHarmlessToRepeat(_ with: JobArguments) throws -> Bool

    /// The files and objects that it will use, which decide its runner. By default, all arguments that are paths.
    static func paths(in with: JSONValue, _ allowances: Allowances) -> [String]
}

extension BuiltInJob {
    package static func paths(in with: JSONValue, _ allowances: Allowances) -> [String] { paths(in: with, except: []) }

    package static func paths(in with: JSONValue, except names: [String]) -> [String] {
        LocalPaths.named(in: with, by: declaration.arguments.filter { !names.contains($0.name) })
    }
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

/// Ends an attempt that may have had its effect as if its runner had been lost.
package struct OutcomeUnknown: Error {
    package let reason: String

    package init(_ reason: String) { self.reason = reason }
}

package enum JobLimits {
    /// The size of a result as JSON.
    package static let resultBytes = 2 << 20
}
