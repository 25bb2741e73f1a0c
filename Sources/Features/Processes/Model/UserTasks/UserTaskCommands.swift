package import Records

extension EngineCommands {
    static let userTasks: [any CommandKind.Type] = [
        Command.AssignUserTask.self, Command.UnassignUserTask.self, Command.UserTaskChange.self,
        Command.CompleteUserTask.self, Command.CompleteTaskListener.self, ConditionalTaskChange.self,
    ]
}

extension Command {
    package static func assignUserTask(_ key: Key, assignee: String, allowOverride: Bool, action: String?) -> Command {
        Command(AssignUserTask(key: key, assignee: assignee, allowOverride: allowOverride, action: action))
    }

    /// - Parameter holder: see `UserTaskRecord.checkIsHeld(by:)`.
    package static func unassignUserTask(_ key: Key, from holder: String? = nil) -> Command {
        Command(UnassignUserTask(key: key, holder: holder))
    }

    package static func updateUserTask(_ key: Key, _ change: UserTaskChange, action: String?) -> Command {
        var command = change
        command.key = key
        command.action = action
        return Command(command)
    }

    package static func completeUserTask(_ key: Key, variables: VariableDocument, action: String?) -> Command {
        Command(CompleteUserTask(key: key, variables: variables, action: action))
    }

    package static func completeTaskListener(_ command: CompleteTaskListener) -> Command { Command(command) }

    /// A task listener accepts, corrects or denies a change.
    package struct CompleteTaskListener: Hashable, Sendable {
        /// Of its job.
        package var key: Key
        package var lease: String?
        package var isDenied: Bool
        package var deniedReason: String
        /// Nil leaves it unchanged; an empty string clears it.
        package var assignee: String?
        package var corrections: UserTaskChange

        package init(
            key: Key,
            lease: String? = nil,
            isDenied: Bool = false,
            deniedReason: String = "",
            assignee: String? = nil,
            corrections: UserTaskChange = UserTaskChange()
        ) {
            self.key = key
            self.lease = lease
            self.isDenied = isDenied
            self.deniedReason = deniedReason
            self.assignee = assignee
            self.corrections = corrections
        }
    }

    struct AssignUserTask: Hashable, Sendable {
        var key = Key(0)
        var assignee = ""
        var allowOverride = false
        var action: String?
    }

    struct UnassignUserTask: Hashable, Sendable {
        var key = Key(0)
        var holder: String?
    }

    /// Nil leaves a field unchanged; an empty string or list clears it.
    package struct UserTaskChange: Hashable, Sendable {
        var key = Key(0)
        /// ISO-8601 date-time, or empty.
        package var dueDate: String?
        package var followUpDate: String?
        package var candidateUsers: [String]?
        package var candidateGroups: [String]?
        /// 0 to 100.
        package var priority: Int32?
        var action: String?

        package init() {}
    }

    struct CompleteUserTask: Hashable, Sendable {
        var key = Key(0)
        var variables = VariableDocument()
        var action: String?
    }
}

// MARK: Encoding and execution

extension Command.AssignUserTask: EngineCommand, FieldCoded {
    static let number: UInt16 = 12
    static let name = "ASSIGN_USER_TASK"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("assignee", &assignee)
        try visitor.field("allowOverride", &allowOverride)
        try visitor.field("action", &action)
    }

    var culprit: Culprit { .key(.userTask, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.userTasks.assignUserTask(self, as: request)
    }
}

extension Command.UnassignUserTask: EngineCommand, FieldCoded {
    static let number: UInt16 = 13
    static let name = "UNASSIGN_USER_TASK"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("basedOn", &holder, since: 6)
    }

    var culprit: Culprit { .key(.userTask, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.state.userTask(key)?.checkIsHeld(by: holder)
        return try execution.userTasks.unassignUserTask(key, as: request)
    }
}

extension Command.UserTaskChange: EngineCommand {
    package static let number: UInt16 = 14
    package static let name = "UPDATE_USER_TASK"

    package func write(to writer: inout ByteWriter) {
        writer.write(key)
        writer.write(dueDate)
        writer.write(followUpDate)
        writer.write(candidateUsers) { $0.write($1) }
        writer.write(candidateGroups) { $0.write($1) }
        writer.write(priority)
        writer.write(action)
    }

    package init(from reader: inout ByteReader) throws {
        key = try reader.key()
        dueDate = try reader.optionalString()
        followUpDate = try reader.optionalString()
        candidateUsers = try reader.optional { try $0.strings() }
        candidateGroups = try reader.optional { try $0.strings() }
        priority = try reader.optional { try $0.int32() }
        action = try reader.optionalString()
    }

    package var culprit: Culprit { .key(.userTask, key) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.userTasks.updateUserTask(self, as: request)
    }
}

extension Command.CompleteUserTask: EngineCommand, FieldCoded {
    static let number: UInt16 = 15
    static let name = "COMPLETE_USER_TASK"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("variables", &variables)
        try visitor.field("action", &action)
    }

    var document: VariableDocument? { variables }
    var culprit: Culprit { .key(.userTask, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.userTasks.completeUserTask(self, as: request)
    }
}

extension Command.CompleteTaskListener: EngineCommand {
    package static let number: UInt16 = 111
    package static let name = "COMPLETE_TASK_LISTENER_JOB"

    package func write(to writer: inout ByteWriter) {
        writer.write(key)
        writer.write(lease)
        writer.write(isDenied)
        writer.write(deniedReason)
        writer.write(assignee)
        corrections.write(to: &writer)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(
            key: try reader.key(),
            lease: try reader.optionalString(),
            isDenied: try reader.bool(),
            deniedReason: try reader.string(),
            assignee: try reader.optionalString(),
            corrections: try Command.UserTaskChange(from: &reader)
        )
    }

    package var culprit: Culprit { .key(.job, key) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.userTasks.completeTaskListener(self)
    }
}
