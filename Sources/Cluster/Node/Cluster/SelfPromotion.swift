import Gateway
import Glibc
import Logging
import Outcomes

/// Lets a node that has joined ask for its vote by itself, so that nobody has to wait for it to catch up.
package enum SelfPromotion {
    /// In the data folder until the node is a voter.
    private static let fileName = "promote"

    /// Marks a folder that was just formatted.
    package static func request(folder: String) throws { try DataFolder.writeDurably("", to: fileName, in: folder) }

    /// Asks until the leaders agree, which they do once the node has caught up.
    static func run(folder: DataFolder, administration: NodeAdministration, logger: Logger) async {
        let path = "\(folder.path)/\(fileName)"
        guard access(path, F_OK) == 0 else { return }
        let node = folder.identity.nodeID
        while (try? await Task.sleep(for: .milliseconds(500))) != nil {
            guard await administration.change(.promote(node: node), timeout: .seconds(10)) == .done else { continue }
            unlink(path)
            return logger.notice("caught up and promoted to voter")
        }
    }
}
