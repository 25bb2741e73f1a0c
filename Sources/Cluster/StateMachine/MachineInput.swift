package import Basics

/// A client's command with the request it belongs to.
package struct RequestedCommand: Hashable, Sendable {
    /// Identifies the request, for its response and across retries.
    package var id: RequestID
    package var command: Command

    package init(id: RequestID, command: Command) {
        self.id = id
        self.command = command
    }
}

/// What a machine executes.
package enum MachineInput: Hashable, Sendable {
    case client(RequestedCommand)
    case scheduled(InternalCommand)
}

/// A side effect to perform once the events are committed.
package enum Effect: Hashable, Sendable {
    /// A request that waited gets its answer.
    case answer(RequestID, Answer)
    /// One more item is available for the requests that wait for this topic.
    case available(Topic)
    /// There is something new for other groups (`ModuleRuntime.outgoing`).
    case outgoing
    /// Tell the leader of another group.
    case forward(InternalCommand, to: GroupID)
}

/// The owner of the budget that pays for background work.
public struct Payer: Hashable, Sendable {
    /// Distinguishes a module's payers that have the same key.
    package var kind: UInt8
    package var key: Key

    package init(kind: UInt8, _ key: Key) {
        self.kind = kind
        self.key = key
    }
}

/// The result of one input.
package struct ProcessingResult: Hashable, Sendable {
    package var events: [Event]
    package var effects: [Effect]
    /// Nil when there is nobody to answer or the answer comes later.
    package var answer: Answer?
    /// Whether the command found nothing, so that the request may wait for its topics.
    package var foundNoWork = false
    /// Units of work that were done, at least one.
    package var work = 1
    /// Whose budget pays for it; nil for a client's command.
    package var payer: Payer?
    /// Whether the payer is not charged. It still counts as background work.
    package var isFree = false
    /// Budget allowances for work that has started.
    package var allowances: [WorkAllowance] = []
    /// The instance whose end the request waits for.
    package var awaitedInstance: Key?
}

/// Extra budget for work that is known to end, and is therefore no sign of a runaway instance.
package struct WorkAllowance: Hashable, Sendable {
    package var payer: Payer
    /// The most units that it takes.
    package var units: Int64

    package init(payer: Payer, units: Int64) {
        self.payer = payer
        self.units = units
    }
}

/// The status of a possibly repeated request, according to its receipt.
package enum Repetition: Hashable, Sendable {
    /// It was never executed, or none of its effects still hold, so it must be executed.
    case none
    /// It was executed, with this result.
    case answered(Answer)
    /// It was executed, and is answered when what it started has finished: an instance, or a transfer to another group.
    case pending(awaitedInstance: Key?)
    /// Its gateway had abandoned it before it arrived, so nobody waits for it.
    case closed
}
