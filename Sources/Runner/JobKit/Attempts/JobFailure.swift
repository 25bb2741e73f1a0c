import Glibc
package import JSON
import ProcessKit

/// Why an attempt has failed.
package struct JobFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// In capitals, like `EXIT_3`: policies and error branches match on it.
    package let code: String
    package let text: String
    /// Whether a retry is pointless.
    package let isFinal: Bool
    /// How long the remote service asks to wait before a retry.
    package var backoff = Duration.zero
    /// The status with which a token endpoint has refused.
    package var loginStatus: Int?
    /// Set if the job has done all that it can. Unless a bundle handles the failure, its run ends instead of waiting.
    package var result: JSONValue?
    /// Whether it follows from this runner's options, so that another runner might do the job.
    package private(set) var isOfRunner = false

    package init(_ code: String, _ text: String, isFinal: Bool = false) {
        self.code = code
        self.text = text
        self.isFinal = isFinal
    }

    package var description: String { "\(code): \(text)" }

    /// Ends the text if the other system may have done the work without saying so.
    package static let possibleEffect = ". It may have had its effect, so check before you repeat it"

    /// The job's arguments are wrong.
    package static func invalid(_ text: String) -> JobFailure { JobFailure("INVALID", text, isFinal: true) }

    package static func notAllowed(_ text: String) -> JobFailure { JobFailure("NOT_ALLOWED", text, isFinal: true) }

    package static func notAllowedHere(_ text: String) -> JobFailure {
        var failure = notAllowed(text)
        failure.isOfRunner = true
        return failure
    }

    /// - Parameter programs: what cannot be confined.
    package static func nodeIsExposed(to programs: String) -> JobFailure {
        notAllowedHere(
            "\(programs) could read this node's keys and data, because bubblewrap does not work for its own runner. "
                + "Run them on a runner with a user of its own, such as the unit thalweg-runner"
        )
    }

    package static func unsupported(_ text: String) -> JobFailure { JobFailure("NOT_SUPPORTED", text, isFinal: true) }
    package static func tooLarge(_ text: String) -> JobFailure { JobFailure("TOO_LARGE", text, isFinal: true) }
    package static func badContent(_ text: String) -> JobFailure { JobFailure("BAD_CONTENT", text, isFinal: true) }

    package static let resultTooLarge = tooLarge("The result is larger than 2 MiB. Put it into a file")
    /// The attempt was asked to stop. The caller that asked knows why.
    package static let stopped = JobFailure("STOPPED", "the attempt was stopped")

    /// The failure of a system call on a file.
    package static func file(_ verb: String, _ path: String, _ number: Int32 = errno) -> JobFailure {
        let text = "cannot \(verb) \(quoted(path)): "
        switch number {
        case ENOENT: return JobFailure("NOT_FOUND", text + "there is no such file or folder")
        case ENOSPC, EDQUOT: return JobFailure("DISK_FULL", text + "the disk is full")
        case ELOOP: return notAllowed(text + "symbolic links are not followed")
        default: return JobFailure("FILE", text + SystemText.message(number))
        }
    }
}

/// A text from outside, short enough for a message.
package func quoted(_ text: some StringProtocol) -> String {
    "'\(text.prefix(200))\(text.dropFirst(200).isEmpty ? "" : "…")'"
}
