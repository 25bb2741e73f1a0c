import CommandParsing
import FeatureKit

/// How a server keeps objects.
package struct ObjectOptions: ParsableArguments, Sendable {
    static let defaultGrace = Duration.seconds(15 * 60)
    static let defaultKeep = Duration.seconds(7 * 86_400)

    @Option(
        name: .long,
        help: .setting(
            "How long a deleted large object stays on disk, for downloads and backups in progress.",
            valueName: "duration",
            .remembered(),
            traits: [.notInherited]
        )
    )
    var objectGrace = "15m"

    @Option(
        help: .local(
            "Keep large objects at s3://BUCKET/PREFIX, not on the nodes.",
            valueName: "location",
            traits: [.inherited, .store(variables: "THALWEG_OBJECTS_"), .compared(.words)]
        )
    )
    var objectStore: String?

    @Option(
        help: .setting(
            "How long a deleted object stays in that store at least. Older backups extend it. Default: 7d.",
            valueName: "duration",
            .retention(with: "object-store").deleting("the copies of deleted objects"),
            traits: [.notInherited]
        )
    )
    var objectStoreKeep: String?

    package init() {}

    package func validate() throws { _ = (try grace(), try bucket(), try keep()) }

    func bucket() throws -> ChunkBucket? {
        do { return try objectStore.map(ChunkBucket.init) } catch { throw ValidationError("--object-store: \(error).") }
    }

    func keep() throws -> Duration {
        guard let objectStoreKeep else { return Self.defaultKeep }
        guard objectStore != nil, let duration = Duration(option: objectStoreKeep) else {
            throw ValidationError("--object-store-keep must be a duration like 30d, and needs --object-store.")
        }
        return duration
    }

    func grace() throws -> Duration {
        guard let duration = Duration(option: objectGrace), duration <= .seconds(30 * 86_400) else {
            throw ValidationError(
                "--object-grace must be a duration like 15m, and at most 30d."
            )
        }
        return duration
    }
}
