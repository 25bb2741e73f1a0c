package import CommandParsing
import FeatureKit
import Gateway
package import Node

extension RunnersFeature {
    package func nodeService(on node: NodeContext) -> (any NodeService)? {
        let options = node.configuration.options[JobLogOptions.self]
        let store = JobLogStore(
            folder: "\(node.folder.path)/job-logs",
            retention: node.configuration.historyRetention,
            room: Int64(options?.jobLogMegabytes ?? JobLogOptions.defaultMegabytes) << 20,
            clock: node.clock
        )
        return NodeJobLogs(
            base: node,
            store: store,
            files: RunFileKeeper(node),
            backlog: BacklogCounter(node),
            keys: KeyExpiryWatch(node)
        )
    }
}

/// The options of `serve` for the logs of jobs.
package struct JobLogOptions: ParsableArguments, Sendable {
    static let defaultMegabytes = 4_096

    @Option(
        help: .setting(
            "Disk space for complete job logs on this node, compressed.",
            valueName: "number",
            .remembered().deleting("job logs"),
            within: 0...1 << 30,
            traits: [.notInherited]
        )
    )
    var jobLogMegabytes = Self.defaultMegabytes

    package init() {}
}

extension RunnersFeature {
    package var options: [OptionSection] { [OptionSection("Built-in jobs", JobLogOptions.self)] }
}
