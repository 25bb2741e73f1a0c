package import FeatureKit
package import Node
import StateMachine
import Synchronization
package import System

/// What commands that open a data folder need from the executable, which alone knows all features.
/// The parser creates commands without parameters, so the executable registers this before it runs one.
package struct ServerProduct: Sendable {
    private static let registered = Mutex<ServerProduct?>(nil)

    package let version: String
    package let logger: Logger
    package let installation: @Sendable () -> Installation
    package let serveOptions: @Sendable () -> ServeOptions
    /// Throws unless `serve` takes these arguments.
    package let checkServeArguments: @Sendable ([String]) throws -> Void
    /// For drills: what `--act-as-next-release` runs.
    let nextRelease: @Sendable () -> Installation
    /// What `upgrade check` says of a folder of format 1, which is imported; nil for any other folder.
    let importReport: @Sendable (_ folder: String) throws -> UpgradeReport?
    let upgradeTopics: @Sendable () -> [UpgradeTopic]

    /// The highest feature level of this version, for a cluster that is to have it from its first command.
    package var folderLevel: FolderLevel { FolderLevel(installation().catalogue.featureLevel, version: version) }

    package static var current: ServerProduct {
        guard let product = registered.withLock({ $0 }) else { preconditionFailure("Call ServerProduct.register.") }
        return product
    }

    package static func register(
        version: String,
        logger: Logger,
        installation: @escaping @Sendable () -> Installation,
        serveOptions: @escaping @Sendable () -> ServeOptions,
        checkServeArguments: @escaping @Sendable ([String]) throws -> Void,
        nextRelease: @escaping @Sendable () -> Installation,
        importReport: @escaping @Sendable (String) throws -> UpgradeReport?,
        upgradeTopics: @escaping @Sendable () -> [UpgradeTopic]
    ) {
        let product = ServerProduct(
            version: version,
            logger: logger,
            installation: installation,
            serveOptions: serveOptions,
            checkServeArguments: checkServeArguments,
            nextRelease: nextRelease,
            importReport: importReport,
            upgradeTopics: upgradeTopics
        )
        registered.withLock { $0 = product }
    }
}
