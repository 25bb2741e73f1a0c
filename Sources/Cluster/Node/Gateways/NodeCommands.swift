import Basics
package import Gateway
import ReplicaCore
package import StateMachine

/// Accepts clients' commands.
package struct NodeCommands: CommandGateway {
    /// How long a command waits for the feature level that it needs.
    private static let levelPatience = Duration.seconds(6)
    private static let held = "no jobs are handed out during a hold"

    private let groups: NodeGroups
    private let hold: Hold
    private let supportedLevel: FeatureLevel
    private let spread: RoutedCommands

    init(_ base: NodeBase) {
        groups = base.groups
        hold = base.hold
        supportedLevel = base.configuration.catalogue.featureLevel
        spread = RoutedCommands(groups: base.groups, node: base.node, clock: base.clock)
    }

    package func submit(_ command: Command, options: RequestOptions) async -> RequestOutcome {
        var options = options
        if hold.isHeld, let outcome = await hold.intercept(command, &options) {
            // An empty answer would say that earlier attempts have activated nothing.
            return options.attempt ?? 0 > 1 && outcome.result != nil ? .refused(reason: Self.held) : outcome
        }
        if let empty = command.content.emptyAnswer { return await poll(command, options, empty: empty) }
        var outcome = await submitOnce(command, options: options)
        var (pause, waited) = (Duration.milliseconds(50), Duration.zero)
        // An upgraded cluster, or a group that is added, reaches the supported level within seconds.
        while case .answered(.rejected(let rejection)) = outcome, rejection.needsFeatureLevel,
            waited + pause <= min(Self.levelPatience, options.timeout), (try? await Task.sleep(for: pause)) != nil
        {
            waited += pause
            pause = min(pause * 2, .seconds(1))
            outcome = await submitOnce(command, options: options)
        }
        return outcome
    }

    package func takeBack(_ commands: [InternalCommand]) { groups.takeBack(commands) }

    /// Submits a command that hands out work. It waits for no feature level, since its client can do without.
    private func poll(_ command: Command, _ options: RequestOptions, empty: Answer) async -> RequestOutcome {
        var (command, options) = (command, options)
        if let key = options.idempotencyKey, let request = command.content as? any WorkRequest {
            let keyed = request.keyed(key, tenantID: command.tenantID, attempt: options.attempt)
            if groups.placement.visibleCount > 1 || options.attempt != nil {
                command = command.replacing(keyed)
                options.idempotencyKey = nil
            }
        }
        let outcome = await submitOnce(command, options: options)
        // A long poll may have waited since before the hold, or its client may have left.
        guard hold.isHeld || Task.isCancelled && options.allowsTakingBack else { return outcome }
        // A client that numbers its attempts can ask another node what this one has handed out.
        if case .unknown = outcome, options.attempt != nil || !Task.isCancelled { return outcome }
        if options.allowsTakingBack { takeBack(outcome.result?.takingBack ?? []) }
        return options.attempt ?? 0 > 1 ? .refused(reason: Self.held) : .answered(empty)
    }

    private func submitOnce(_ command: Command, options: RequestOptions) async -> RequestOutcome {
        // Any node rejects these at once, before forwarding or executing.
        if let refusal = command.content.sizeRefusal ?? levelRefusal(of: command) {
            return .answered(.rejected(refusal))
        }
        // With one group of instances, the command itself determines its group.
        guard groups.placement.visibleCount > 1 else { return await spread.ask(command.group, command, options) }
        return await spread.submit(command, options: options)
    }

    /// A leader that runs the previous release could not even read such a command.
    private func levelRefusal(of command: Command) -> Rejection? {
        let level = groups.clusterLevel
        return level < supportedLevel ? command.refusal(at: level) : nil
    }
}
