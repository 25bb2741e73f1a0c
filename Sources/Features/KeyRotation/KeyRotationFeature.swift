import Authentication
import FeatureKit
import Gateway
package import HTTPAPI
import KeyRotation
package import Node
import SetupFeature
package import StateMachine

/// Replaces the secrets key while the cluster serves (`docs/internals/security.md`).
package struct KeyRotationFeature: Feature {
    package init() {}

    package var module: Module? { .keyRotation }
    package var routes: [Route] { [Rotation.route] }

    package func nodeService(on node: NodeContext) -> (any NodeService)? {
        let options = node.configuration.options
        guard let box = options[SecretBox.self], let file = options[KeyFiles.self]?.secrets else { return nil }
        return SecretsKeyHolder(box, file: file, on: node)
    }
}
