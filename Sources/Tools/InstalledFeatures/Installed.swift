import FeatureKit
package import Node
package import StateMachine

extension Installation {
    /// What a node of this release runs.
    package static let installed: Installation = Installation(installedFeatures)
}

extension Catalogue {
    /// The modules of `installedFeatures`.
    package static var installed: Catalogue { Installation.installed.catalogue }
}
