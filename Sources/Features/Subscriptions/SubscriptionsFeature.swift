package import CommandLineClient
import FeatureKit
package import Gateway
package import HTTPAPI
package import Node
package import StateMachine
package import Subscriptions

/// Durable subscriptions to the event stream, webhooks, and publishing.
package struct SubscriptionsFeature: Feature {
    private let trigger: any TriggerCommand.Type

    package init(trigger: any TriggerCommand.Type) { self.trigger = trigger }

    package var module: Module? { .subscriptions }
    package var routes: [Route] { SubscriptionRoutes.routes + ConsumerRoutes.routes + PublicationRoutes.routes }
    package var commands: Subcommands { subscriptionCommands }

    package func nodeService(on node: NodeContext) -> (any NodeService)? { Dispatcher(node, trigger: trigger) }

    /// Lets a node deliver. That needs services of the API, such as the key for secrets.
    package static func startDeliveries(with services: Services, gate: (any Gate)? = nil) {
        var services = services
        services[(any Gate).self] = gate
        services[Dispatcher.self]?.start(with: services)
    }
}
