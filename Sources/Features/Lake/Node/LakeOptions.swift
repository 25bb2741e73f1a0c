import Basics
package import CommandParsing
import FeatureKit
import FileStores
import LakeTables
import Node
import ProcessKit

/// The lake's options of `serve`.
package struct LakeOptions: ParsableArguments, Sendable {
    @Option(
        help: .setting(
            "Keep Delta Lake tables of all that happens in this folder, or at s3://BUCKET/PREFIX.",
            valueName: "folder",
            traits: [
                .leadsFamily, .store(variables: "THALWEG_LAKE_"), .compared(.presence), .droppedInTrial, .namesService,
            ]
        ),
        completion: .directory
    )
    var lake: String?

    @Option(help: .setting("How soon rows are visible: 1s to 1h. Default: 1m.", valueName: "duration"))
    var lakeEvery: String?

    @Option(
        help: .setting(
            "How long compacted files stay for queries that still read them: 1s to 30d. Default: 1h.",
            valueName: "duration",
            .remembered(with: "lake"),
            traits: [.notInherited]
        )
    )
    var lakeKeepReplaced: String?

    @Option(
        help: .setting(
            "How long rows are kept, in whole days: 1d or more. Default: for ever.",
            valueName: "duration",
            .agreedInSite.deleting("the lake's rows")
        )
    )
    var lakeRetention: String?

    @Option(
        help: .setting(
            "Leave variables of this name out of the lake. May have '*', and be repeated.",
            valueName: "name"
        )
    )
    var lakeExcludeVariable: [String] = []

    @Option(help: .setting("The same, but leave out only their values.", valueName: "name"))
    var lakeMaskVariable: [String] = []

    package init() {}

    package var isOn: Bool { lake != nil }
    package var location: String? { lake }

    /// The lake's location, if a server with this data folder has written it last. Blocks.
    package func location(writtenFrom folder: String) -> String? {
        guard let lake, let store = try? fileStore(at: lake, for: .lake) else { return nil }
        let writer = Share.ask(lake, seconds: FirstStart.patienceSeconds) {
            (try? Journal(store: store).latest())?.dataFolder ?? ""
        }
        return writer == folder ? lake : nil
    }

    package func validate() throws { _ = try settings(clock: NodeClock()) }

    /// Nil without `--lake`.
    func settings(clock: NodeClock) throws -> LakeSettings? {
        guard let lake else {
            guard lakeEvery == nil, lakeKeepReplaced == nil, lakeRetention == nil, lakeExcludeVariable.isEmpty,
                lakeMaskVariable.isEmpty
            else {
                throw ValidationError("The options that begin with --lake- need --lake.")
            }
            return nil
        }
        guard let every = Duration(option: lakeEvery ?? "1m"), every <= .seconds(3_600) else {
            throw ValidationError("--lake-every must be between 1s and 1h, not '\(lakeEvery ?? "")'.")
        }
        guard let keep = Duration(option: lakeKeepReplaced ?? "1h"), keep <= .seconds(30 * 86_400) else {
            throw ValidationError("--lake-keep-replaced must be between 1s and 30d, not '\(lakeKeepReplaced ?? "")'.")
        }
        let retention = lakeRetention.flatMap { Duration(option: $0) }
        guard lakeRetention == nil || retention ?? .zero >= .seconds(86_400) else {
            throw ValidationError("--lake-retention must be 1d or more, like 400d, not '\(lakeRetention ?? "")'.")
        }
        // A list would otherwise match nothing, and let its variables through.
        func names(_ values: [String]) -> [String] {
            values + values.flatMap { $0.split { $0 == "," || $0 == " " }.map(String.init) }
        }
        let rules = VariableRules(excluded: names(lakeExcludeVariable), masked: names(lakeMaskVariable))
        do {
            let store = try fileStore(at: lake, for: .lake)
            return LakeSettings(
                location: lake,
                store: store,
                every: every,
                keep: keep,
                retention: retention,
                rules: rules,
                clock: clock
            )
        } catch {
            throw ValidationError("--lake: \(error).")
        }
    }
}

extension LakeFeature {
    package var options: [OptionSection] { [OptionSection("Lake", LakeOptions.self)] }
}

struct LakeSettings: Sendable {
    let location: String
    let store: any FileStore
    let every: Duration
    /// How long replaced files stay.
    let keep: Duration
    /// How long rows stay; nil for ever.
    let retention: Duration?
    let rules: VariableRules
    let clock: NodeClock

    var now: Int64 { clock.date.rawValue }
    /// Files that were replaced before this time may be deleted.
    var horizon: Int64 { clock.expiryTime.rawValue - keep.components.seconds * 1_000 }
    /// The oldest day that has rows within the retention.
    var firstDay: String? {
        retention.map { LakeDay.text(max(0, clock.expiryTime.rawValue - $0.components.seconds * 1_000)) }
    }
    /// About as many versions of a table as have all their files.
    var keptVersions: Int64 { max(100, Int64(2 * (keep / every))) }
}
