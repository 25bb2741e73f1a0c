import Basics
package import StateMachine
package import StateStore

/// A server's features, and the schema derived from them.
package struct Installation: Sendable {
    package let schema: Schema
    package let features: [any NodeFeature]
    let coordinator: any GroupCoordinator

    /// - Parameter features: in the order in which their scheduled work runs within a group.
    package init(_ features: [any NodeFeature]) {
        let coordinators = features.compactMap(\.coordinator)
        precondition(coordinators.count == 1, "Exactly one feature must coordinate the groups.")
        self.features = features
        schema = Schema(Catalogue(features.compactMap(\.module)))
        coordinator = coordinators[0]
    }

    package var catalogue: Catalogue { schema.catalogue }
    var backupContents: [any BackupContent] { features.compactMap(\.backupContent) }

    func machine(of group: GroupID, for configuration: NodeConfiguration?) -> GroupMachine {
        var environment = ModuleEnvironment()
        for feature in features { feature.prepare(&environment, for: configuration) }
        return GroupMachine(group: group, catalogue: catalogue, environment: environment)
    }
}
