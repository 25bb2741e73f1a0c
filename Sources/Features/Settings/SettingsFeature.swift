package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import Node
import SettingsModel
package import StateMachine

/// Options of `serve` that the cluster keeps for all its nodes, and retentions that a data folder remembers.
package struct SettingsFeature: Feature {
    package init() {}

    package var module: Module? { .settings }
    package var routes: [Route] { SettingsRoutes.routes + ChannelRoutes.routes }
    package var backupContent: (any BackupContent)? { SettingsBackup() }
    package var commands: Subcommands { [.cluster: [SettingsCommand.self]] }
}
