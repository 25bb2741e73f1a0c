package import CommandLineClient
import Connectors
import FeatureKit
package import HTTPAPI
import Runners
package import StateMachine

/// The node's part of Camunda's connectors: secrets, the inputs of outbound connectors, and inbound webhooks.
package struct ConnectorsFeature: Feature {
    package init() {}

    package var module: Module? { .connectors }

    package var routes: [Route] { SecretRoutes.routes + ConnectorJobRoute.routes + InboundRoutes.routes }

    package var viewRules: [ViewRule] {
        [ViewRule(.secret) { $0.access.allows(.updateSystem) ? [] : $0.granted(.listConnection, on: "name") }]
    }

    package var commands: Subcommands { [.jobs: [SecretsCommand.self]] }
}
