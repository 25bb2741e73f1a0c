import Gateway
package import StateMachine

/// A command by which the cluster takes something from outside. Every hold refuses it.
package protocol IntakeCommand: CommandKind {}

/// A command that even a site that was taken over accepts, because operators could not log in without it.
package protocol AccessCommand: CommandKind {}

extension Hold {
    /// Decides on a command that arrives during a hold.
    ///
    /// - Returns: its outcome; nil if it may go on, with what is left of its long poll.
    func intercept(_ command: Command, _ options: inout RequestOptions) async -> RequestOutcome? {
        if let standing, standing.refusesCommands {
            return command.content is any AccessCommand ? nil : .refused(reason: standing.reason)
        }
        if command.content is any IntakeCommand {
            return await obstacle(within: options.timeout).map { .refused(reason: $0) }
        }
        // Only commands that hand out work have an empty answer. Workers find none, and keep polling as usual.
        guard let empty = command.content.emptyAnswer else { return nil }
        guard let end = options.longPolling.map({ ContinuousClock.now + $0 }) else {
            return await obstacle(within: options.timeout) == nil ? nil : .answered(empty)
        }
        await wait(until: end) { !isHeld }
        let left = end - .now
        options.longPolling = left
        return isHeld || left <= .zero ? .answered(empty) : nil
    }
}
