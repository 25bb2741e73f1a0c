import CommandLineClient
import CommandParsing

struct SuspendCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "suspend",
        abstract: "Suspend process instances until they are resumed.",
        discussion: """
            No element is activated in a suspended instance, and workers get none of its jobs. Timers that became due \
            and buffered messages take effect in their original order when it is resumed.

            Examples:
              thalweg suspend 2251799813685252 2251799813685260
              thalweg suspend 2251799813685252 --include-called --keep-signals
              thalweg suspend --process order
            """
    )

    @Argument(help: "Keys of the process instances.", transform: KeyArgument.argument)
    var keys: [KeyArgument] = []

    @OptionGroup var many: ManyInstancesOptions

    @Flag(help: "Also suspend the instances they have called. These resume with their caller.")
    var includeCalled = false

    @Flag(help: "Deliver signals on resumption (up to 1,000 per instance) instead of dropping them.")
    var keepSignals = false

    @OptionGroup var common: CommonOptions

    func validate() throws { try self.many.check(self.keys, needsActive: true) }

    func run() async throws {
        let operation = "suspension?includeCalled=\(self.includeCalled)&keepSignals=\(self.keepSignals)"
        try await self.common.perform { session in
            if self.many.isUsed {
                return try await session.change(self.many, ManyInstancesChange(path: operation, result: "suspended"))
            }
            try await session.forEach(self.keys) { key in
                try await session.connection.send(.suspension(key.text, operation))
                try session.confirm("processInstanceKey", key, "suspended", "process instance \(key) suspended")
            }
        }
    }
}

struct ResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "Resume suspended process instances.",
        discussion: """
            Examples:
              thalweg resume 2251799813685252
              thalweg resume --process order
            """
    )

    @Argument(help: "Keys of the process instances.", transform: KeyArgument.argument)
    var keys: [KeyArgument] = []

    @OptionGroup var many: ManyInstancesOptions

    @OptionGroup var common: CommonOptions

    func validate() throws { try self.many.check(self.keys) }

    func run() async throws {
        try await self.common.perform { session in
            if self.many.isUsed {
                return try await session.change(self.many, ManyInstancesChange(path: "resumption", result: "resumed"))
            }
            try await session.forEach(self.keys) { key in
                try await session.connection.send(.suspension(key.text, "resumption"))
                try session.confirm("processInstanceKey", key, "resumed", "process instance \(key) resumed")
            }
        }
    }
}

extension APIRequest {
    fileprivate static func suspension(_ key: String, _ operation: String) -> APIRequest {
        APIRequest(
            method: .post,
            path: "/process-instances/\(key)/\(operation)",
            body: .json(JSONFields().value),
            subject: "process instance \(key)"
        )
    }
}
