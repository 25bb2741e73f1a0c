import ArgumentParser
import FeatureKit

/// How a server keeps objects.
package struct ObjectOptions: ParsableArguments, Sendable {
    static let defaultGrace = Duration.seconds(15 * 60)

    @Option(
        name: .long,
        help: ArgumentHelp(
            "How long a deleted large object stays on disk, for downloads and backups in progress.",
            valueName: "duration"
        )
    )
    var objectGrace = "15m"

    package init() {}

    package func validate() throws { _ = try grace() }

    func grace() throws -> Duration {
        guard let duration = Duration(option: objectGrace), duration <= .seconds(30 * 86_400) else {
            throw ValidationError(
                "--object-grace must be a duration like 15m, and at most 30d."
            )
        }
        return duration
    }
}
