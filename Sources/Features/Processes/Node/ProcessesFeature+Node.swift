import CommandParsing
package import Gateway
package import HTTPAPI
package import Node
import ProcessEngine
package import StateMachine
import TimeZones

extension ProcessesFeature {
    package var coordinator: (any GroupCoordinator)? { EngineCoordinator() }

    package func prepare(_ environment: inout ModuleEnvironment, for configuration: NodeConfiguration?) {
        var limits = EngineLimits()
        // A partition of the history stays a little longer than its instances.
        let retention = 2 * 1_000 * min(configuration?.historyRetention.components.seconds ?? 0, 3_155_760_000)
        limits.deletionRetention = max(limits.deletionRetention, retention)
        environment[EngineEnvironment.self] = EngineEnvironment(
            modelReader: BPMNModelReader(),
            timeZoneRules: SystemTimeZones(),
            limits: limits,
            trappingElementIDs: Set(configuration?.options[EngineOptions.self]?.trapElement ?? [])
        )
        environment[EngineEnvironment.self]?.traceSeed = configuration?.options[TraceSeed.self]?.text
        environment[EngineEnvironment.self]?.leaseSeed = (0..<32).map { _ in UInt8.random(in: .min ... .max) }
    }

    package func nodeService(on node: NodeContext) -> (any NodeService)? { NodeChanges(node) }

    /// The gate says what the creator of a batch operation may still do.
    package static func superviseBatches(with services: Services, gate: (any Gate)?) {
        services[BatchSupervisor.self]?.start(with: gate)
    }
}

/// The engine's options of `serve`.
package struct EngineOptions: ParsableArguments, Sendable {
    /// For tests: see `EngineEnvironment`.
    @Option(name: .long, help: .hidden)
    var trapElement: [String] = []

    package init() {}
}
