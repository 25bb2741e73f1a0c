package import CommandLineClient
import FeatureKit
package import HTTPAPI
import Objects
package import StateMachine

/// The object store, and Camunda's document API on top of it.
package struct ObjectsFeature: Feature {
    package init() {}

    package var module: Module? { .objects }

    package var routes: [Route] { ObjectRoutes.routes + DocumentRoutes.routes + ObjectStoreRoutes.routes }

    package var viewRules: [ViewRule] {
        [
            ViewRule(.object, needs: .readObject, on: "collection"),
            ViewRule(.collection, needs: .readObject, on: "name"),
        ]
    }

    package var commands: Subcommands { objectCommands }
}
