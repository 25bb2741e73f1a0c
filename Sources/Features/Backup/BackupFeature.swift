package import CommandLineClient
import FeatureKit
package import HTTPAPI

/// Backups, restores and recovery from a lost majority.
package struct BackupFeature: Feature {
    package init() {}

    package var routes: [Route] { BackupRoutes.routes }

    package var commands: Subcommands { backupCommands }
}
