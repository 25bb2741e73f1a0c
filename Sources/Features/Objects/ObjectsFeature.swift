package import FeatureKit
import Objects
package import StateMachine

/// The object store, and Camunda's document API on top of it.
package struct ObjectsFeature: Feature {
    package init() {}

    package var module: Module? { .objects }
}
