import Gateway
import Glibc
import Logging
import Outcomes

/// Lets a joined node request its own promotion to voter, so that the operator need not wait for it to catch up.
package enum SelfPromotion {
    /// This marker file exists until the node is a voter.
    private static let fileName = "promote"

    /// Marks a folder that was just formatted.
    package static func request(folder: String) throws { try DataFolder.writeDurably("", to: fileName, in: folder) }

    /// Retries until the leaders accept, which they do once the node has caught up.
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
