import CommandLineClient
import CommandParsing
import JSON

struct ClusterConfirmTimeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "confirm-time",
        abstract: "Confirm that the servers' clocks are right after a jump or a long gap.",
        discussion: """
            Running nodes do not follow their clocks more than an hour forward by themselves. After a start that comes \
            more than a day after their last run, they wait a day before they delete anything by age. Both raise the \
            alarm clock-jump, which names the date. Check that date first: with this command, timers that are due by \
            it fire and whatever has expired by it is deleted. Neither can be undone.

            Example:
              thalweg cluster confirm-time --server http://10.0.0.1:8080

            With --json one JSON document is printed.
            """
    )

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let answer = try await session.connection.send(.confirmTime)
            try session.show(answer) {
                let confirmed = answer.read(as: TimeConfirmation.self)
                let names = confirmed.nodes.map { "node \($0)" }.joined(separator: ", ")
                return ["confirmed \(confirmed.time) on \(names)"]
            }
        }
    }
}
