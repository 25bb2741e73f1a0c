package import FeatureKit
import Identity
package import StateMachine

/// Users, roles, tenants, permissions and the audit log.
package struct IdentityFeature: Feature {
    package init() {}

    package var module: Module? { .identity }
}
