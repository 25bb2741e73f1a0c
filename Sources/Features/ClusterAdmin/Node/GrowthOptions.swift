package import CommandParsing
import FeatureKit
package import Node
import ReplicaCore
import StateMachine

/// The options of `serve` by which a cluster uses the machines that join it.
package struct GrowthOptions: ParsableArguments, Sendable {
    @Option(
        help: .setting(
            "How many nodes may fail at once: 1 or 2. The voters and replicas follow from it. Without it, the cluster "
                + "keeps its voters.",
            valueName: "number",
            .live.since(6)
        )
    )
    var surviveFailures: Int?

    @Flag(
        help: .setting("Add groups when one stays busy while a node leads none. That cannot be undone.", .live.since(6))
    )
    var addGroups = false

    @Option(
        help: .setting(
            "For --add-groups: how long a group must be busy, 5s to 1d.",
            valueName: "duration",
            .live.since(6)
        )
    )
    var addGroupsAfter = "5m"

    package init() {}

    package func validate() throws { _ = try policy() }

    private func policy() throws -> GrowthPolicy {
        guard GrowthPolicy.survivableFailures.contains(surviveFailures ?? 1) else {
            throw ValidationError("--survive-failures must be 1 or 2.")
        }
        guard let seconds = Duration(option: addGroupsAfter)?.components.seconds,
            GrowthPolicy.busyPeriods.contains(min(seconds, .max / 1_000) * 1_000)
        else { throw ValidationError("--add-groups-after must be a duration from 5s to 1d, not '\(addGroupsAfter)'.") }
        return GrowthPolicy(failures: surviveFailures, addsGroups: addGroups, busyPeriod: seconds * 1_000)
    }

    package func apply(to node: NodeContext) throws { node.follow(try policy()) }
}

extension ClusterAdminFeature {
    package var options: [OptionSection] { [OptionSection("Growth", GrowthOptions.self)] }
}
