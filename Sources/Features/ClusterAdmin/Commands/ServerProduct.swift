package import Logging
package import Node
import Synchronization

/// What commands that open a data folder need from the executable, which alone knows all features.
/// ArgumentParser creates commands without parameters, so the executable registers this before it runs one.
package struct ServerProduct: Sendable {
    private static let registered = Mutex<ServerProduct?>(nil)

    package let version: String
    package let logger: Logger
    package let installation: @Sendable () -> Installation

    package static var current: ServerProduct {
        guard let product = registered.withLock({ $0 }) else { preconditionFailure("Call ServerProduct.register.") }
        return product
    }

    package static func register(version: String, logger: Logger, installation: @escaping @Sendable () -> Installation)
    {
        registered.withLock { $0 = ServerProduct(version: version, logger: logger, installation: installation) }
    }
}
