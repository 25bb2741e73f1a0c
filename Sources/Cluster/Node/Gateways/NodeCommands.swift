package import Gateway
import Identifiers
package import Outcomes
import ReplicaCore
package import StateMachine

/// Takes commands of clients.
package struct NodeCommands: CommandGateway {
    private let groups: NodeGroups
    private let spread: SpreadCommands

    init(groups: NodeGroups, node: NodeID, clock: NodeClock) {
        self.groups = groups
        spread = SpreadCommands(groups: groups, node: node, clock: clock)
    }

    package func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome {
        // Said at once and by any node: nothing is sent or executed first.
        if let refusal = command.content.sizeRefusal { return .answered(.rejected(refusal)) }
        // Where all instances are in one group, every command names its group.
        guard groups.placement.visibleCount > 1 else { return await spread.ask(command.group, command, options) }
        return await spread.submit(command, options: options)
    }
}
