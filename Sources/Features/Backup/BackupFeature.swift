import FeatureKit
package import HTTPAPI

/// Backups, restores and recovery from a lost majority.
package struct BackupFeature: Feature {
    package init() {}

    package var routes: [Route] { BackupRoutes.routes }
}
