import Basics
package import Records

/// Changes a user task unless its priority or dates differ from those that the client has seen.
package struct ConditionalTaskChange: EngineCommand, Hashable {
    package static let number: UInt16 = 6_410
    package static let name = "UPDATE_USER_TASK_IF_UNCHANGED"

    private var change: Command.UserTaskChange
    /// A date that it lacks was not set.
    private var seen: Command.UserTaskChange

    package init(_ key: Key, _ change: Command.UserTaskChange, action: String?, basedOn seen: Command.UserTaskChange) {
        self.change = change
        self.seen = seen
        self.change.key = key
        self.change.action = action
    }

    package init(from reader: inout ByteReader) throws {
        change = try Command.UserTaskChange(from: &reader)
        seen = try Command.UserTaskChange(from: &reader)
    }

    package func write(to writer: inout ByteWriter) {
        change.write(to: &writer)
        seen.write(to: &writer)
    }

    package var culprit: Culprit { change.culprit }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try change.authorize(access, in: state)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        if let task = try execution.state.userTask(change.key), task.state == .created {
            var expected = task.attributes
            expected.dueDate = nil
            expected.followUpDate = nil
            _ = try execution.userTasks.apply(seen, to: &expected)
            guard expected == task.attributes else {
                throw Rejection(
                    .invalidState,
                    "The priority or dates of user task \(task.key) were changed meanwhile. Read it, and save again"
                )
            }
        }
        return try change.execute(in: execution, as: request)
    }
}
