import ClusterCertificates
import CommandParsing

package enum TimeArgument {
    package static func argument(_ text: String) throws -> String {
        let ago = DurationArgument(parsing: text).map { UTCTime.now() - $0.milliseconds / 1_000 }
        guard let seconds = ago ?? UTCTime.seconds(text) else {
            throw ValidationError("Use a duration like 2h, or a time like 2026-03-01T12:00:00Z")
        }
        return UTCTime.text(seconds)
    }
}
