import Gateway
import ProcessEngine
import StateMachine
import Synchronization

/// Passes the clients' commands to a node, and remembers its deployments for as long as nothing else has changed it.
final class RecordedCommands: CommandGateway {
    struct Deployment {
        let command: Command
        let keys: [Key]
    }

    struct Record {
        var deployments: [Deployment] = []
        /// The name of the first other command that may have changed something.
        var other: String?
    }

    private let node: any CommandGateway
    private let state = Mutex(Record())

    init(_ node: any CommandGateway) { self.node = node }

    var record: Record { state.withLock { $0 } }

    func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome {
        let outcome = await node.submit(command, options: options)
        if let keys = Self.deployedKeys(outcome) {
            state.withLock { if $0.other == nil { $0.deployments.append(Deployment(command: command, keys: keys)) } }
        } else if Self.mayHaveChanged(command, outcome) {
            state.withLock { $0 = Record(other: $0.other ?? command.name) }
        }
        return outcome
    }

    func takeBack(_ commands: [InternalCommand]) { node.takeBack(commands) }

    /// Deploys what another node has got.
    ///
    /// - Returns: whether everything has the keys that its clients know.
    func deployAgain(_ deployments: [Deployment]) async -> Bool {
        for deployment in deployments.sorted(by: { $0.keys[0] < $1.keys[0] }) {
            let outcome = await submit(deployment.command, options: RequestOptions())
            guard Self.deployedKeys(outcome) == deployment.keys else { return false }
        }
        return true
    }

    /// The deployment's own key comes first.
    private static func deployedKeys(_ outcome: RequestOutcome) -> [Key]? {
        guard case .answered(let answer) = outcome, let deployment = answer.deployment else { return nil }
        return [deployment.key] + deployment.processes.map(\.definitionKey) + deployment.files.map(\.key)
    }

    /// Workers poll from the start of a test, and a deployment is checked by evaluations.
    private static func mayHaveChanged(_ command: Command, _ outcome: RequestOutcome) -> Bool {
        guard command.content.emptyAnswer == nil else { return false }
        switch outcome {
        case .answered(.rejected), .refused: return false
        case .answered(let answer): return answer.as(Answer.Evaluation.self) == nil
        default: return true
        }
    }
}
