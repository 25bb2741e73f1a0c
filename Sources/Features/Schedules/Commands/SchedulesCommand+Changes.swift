import ArgumentParser
import CommandLineClient
import JSON

/// What operators do to one schedule.
extension SchedulesCommand {
    struct Run: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Start a run now, and print the key of its instance.",
            discussion: """
                This works while the schedule is paused, too.

                Example:
                  thalweg schedules run report --variables '{"draft": true}'
                """
        )

        @Argument(help: "The schedule's name.")
        var name: String

        @Flag(help: "Start it although earlier runs have not ended.")
        var ignoreOverlap = false

        @OptionGroup var variables: VariablesOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                var body = JSONFields()
                body["variables"] = try self.variables.load()
                body["ignoreOverlap"] = .bool(self.ignoreOverlap)
                let request = session.request(.post, .schedule, self.name, action: "runs", body: body.value)
                let answer = try await session.connection.send(request)
                try session.show(answer) { [answer.text("processInstanceKey")] }
            }
        }
    }

    struct Backfill: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Run the instants of a past span of time, in their order.",
            discussion: """
                Instants that have a run waiting, running or completed are left out. Both ends belong to the span; \
                without an offset they are in the schedule's zone, and a date alone is its midnight.

                Example:
                  thalweg schedules backfill report --from 2026-12-01 --until 2026-12-07T23:59
                """
        )

        @Argument(help: "The schedule's name.")
        var name: String

        @Option(help: ArgumentHelp("The beginning of the span.", valueName: "time"))
        var from: String

        @Option(help: ArgumentHelp("Its end.", valueName: "time"))
        var until: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let body = JSONFields(texts: ["from": self.from, "until": self.until]).value
                let request = session.request(.post, .schedule, self.name, action: "backfill", body: body)
                let answer = try await session.connection.send(request)
                try session.show(answer) {
                    ["\(answer.digits("queued")) queued, \(answer.digits("alreadyRun")) already run"]
                }
            }
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Stop a schedule from starting runs. Those that run go on.",
            discussion: "Example:\n  thalweg schedules pause report --reason 'the mail server is moving'"
        )

        @Argument(help: "The schedule's name.")
        var name: String

        @Option(help: "Why; lists show it.")
        var reason: String?

        @Flag(help: "Skip the runs that wait, rather than keep them for later.")
        var dropQueued = false

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                var body = JSONFields(texts: ["reason": self.reason])
                body["dropQueued"] = .bool(self.dropQueued)
                let request = session.request(.post, .schedule, self.name, action: "pause", body: body.value)
                try await session.change(request, saying: "schedule \(self.name) is paused")
            }
        }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Let a paused schedule go on. The instants of the pause are skipped.",
            discussion: "Example:\n  thalweg schedules resume report"
        )

        @Argument(help: "The schedule's name.")
        var name: String

        @Flag(help: "Treat the pause as an outage: the misfire policy says which instants still run.")
        var catchUp = false

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let body = JSONValue(members: ["catchUp": .bool(self.catchUp)])
                let request = session.request(.post, .schedule, self.name, action: "resumption", body: body)
                try await session.change(request, saying: "schedule \(self.name) goes on")
            }
        }
    }

    struct Secret: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Give a webhook a new secret, and print it. The old one stops working.",
            discussion: """
                The server never shows it again.

                Examples:
                  thalweg schedules secret orders > orders.secret
                  thalweg schedules secret orders --file from-the-sender.secret
                """
        )

        @Argument(help: "The schedule's name.")
        var name: String

        @Option(help: "Take the secret (whsec_…) from this file, and do not print it.", completion: .file())
        var file: String?

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let given = try self.file.map {
                    String(decoding: try FileContents.read($0, limit: 1_024), as: UTF8.self)
                }
                let secret =
                    given?.filter { !$0.isWhitespace } ?? "whsec_"
                    + Base64.encoded((0..<32).map { _ in .random(in: 0...255) })
                let item = try await session.connection.send(session.request(.get, .schedule, self.name))
                guard var definition = item.member("definition")?.objectValue, definition["webhook"] != nil else {
                    throw ClientFailure.refused("Expected a schedule with a webhook, but \(self.name) has none")
                }
                definition.set("webhook", JSONValue(members: ["secret": .string(secret)]))
                guard given == nil else { return try await session.save(.schedule, self.name, .object(definition)) }
                try await session.connection.send(
                    session.request(.put, .schedule, self.name, body: .object(definition))
                )
                try session.show(JSONValue(members: ["secret": .string(secret)])) { [secret] }
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete a schedule and its list of runs. Instances that it has started go on.",
            discussion: "Example:\n  thalweg schedules delete report"
        )

        @Argument(help: "The schedule's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform {
                try await $0.change(
                    $0.request(.delete, .schedule, self.name),
                    saying: "schedule \(self.name) is deleted"
                )
            }
        }
    }
}
