import Alarms
import AlarmsFeature
import Authentication
import Gateway
package import Node
package import System

extension IdentityFeature {
    /// Watches the directory, and acts for the node's machine and its runner, until the task is cancelled.
    package static func keepLogins(of node: ThalwegNode, gate: Gatekeeper?, logger: Logger) async {
        async let resets: Void = PasswordResets(node: node, logger: logger).run()
        if gate != nil { await RunnerEnrolment(node: node, logger: logger).run() }
        if let directory = gate?.settings.directory { await watch(directory, from: node, logger: logger) }
        await resets
    }

    /// Without it, the first sign of an expired password would be a user who cannot log in.
    private static func watch(_ directory: DirectoryLogin, from node: ThalwegNode, logger: Logger) async {
        let health = node.services[(any HealthGateway).self]
        let id = await node.status.clusterStatus().nodeID
        var known: [String] = []
        var pause = Duration.zero
        await every(pause) {
            let (problems, isUsable, isRefused) = await directory.problems()
            // Repeating a wrong password would lock the account.
            pause = .seconds(isRefused ? 3_600 : 60)
            for problem in problems where !known.contains(problem) {
                logger.warning("cannot use the directory", metadata: ["error": "\(problem)"])
            }
            known = problems
            let subject = isUsable ? "one of the directory's servers" : "the directory"
            let summary = "Node \(id) cannot use \(subject): \(problems.joined(separator: "; "))."
            let finding = AlarmKind.directoryFailing.finding(isUsable ? .warning : .critical, "node-\(id)", summary)
            health?.report(problems.isEmpty ? nil : finding, by: finding.id)
        }
    }
}
