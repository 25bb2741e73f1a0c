import Basics
import CommandLineClient
package import CommandParsing
import JSON

package struct LimitsCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "limits",
        abstract: "Limit how many jobs of a type or connection run at once, and how often they start.",
        discussion: """
            A limit holds across all runners and workers. Waiting jobs start in order of priority, then age.

            Example:
              thalweg limits set --connection shop --concurrency 4 --rate 10/s
            """,
        subcommands: [List.self, Set.self, Delete.self],
        defaultSubcommand: List.self
    )

    package init() {}

    struct Subject: ParsableArguments {
        @Option(help: ArgumentHelp("The job type.", valueName: "type"))
        var jobType: String?

        @Option(help: ArgumentHelp("The connection.", valueName: "name"))
        var connection: String?

        var title: String { "the limit of \(jobType ?? connection ?? "")" }

        func validate() throws {
            guard (jobType == nil) != (connection == nil) else {
                throw ValidationError("Give either --job-type or --connection.")
            }
        }

        func stored(in session: Session) async throws -> ListedJobLimit? {
            let list = try await session.connection.send(session.request(.get, path: "/job-limits", nil, about: title))
            return list.items(as: ListedJobLimit.self)
                .first { $0.isOfJobType == (jobType != nil) && $0.name == jobType ?? connection }
        }

        func request(_ method: APIRequest.Method, _ body: JSONValue?, in session: Session) -> APIRequest {
            let path = "\(jobType == nil ? "connections" : "job-types")/\((jobType ?? connection ?? "").percentEncoded)"
            return session.request(method, path: "/job-limits/" + path, body, about: title)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the limits, with the jobs that run and wait.",
            discussion: "Example:\n  thalweg limits list"
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform(watch) { session in
                let request = session.request(.get, path: "/job-limits", nil, about: "the job limits")
                let answer = try await session.connection.send(request)
                var table = Table([
                    .text("KIND"), .key("NAME"), .number("CONCURRENCY"), .text("RATE"), .number("RUNNING"),
                    .number("WAITING"), .text("REACHED"),
                ])
                for item in answer.items(as: ListedJobLimit.self) {
                    table.append([
                        item.isOfJobType ? "job type" : "connection", item.name,
                        item.concurrency.map { String($0) } ?? "", item.rate ?? "", String(item.running),
                        String(item.waiting), item.reached?.lowercased() ?? "",
                    ])
                }
                try session.show(answer) {
                    table.rows.isEmpty ? ["no limits"] : table.lines(fitting: session.terminal.width)
                }
            }
        }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Create a limit, or change the settings that you name.",
            discussion: "Example:\n  thalweg limits set --job-type charge-card --concurrency 5 --rate 100/m"
        )

        @OptionGroup var subject: Subject

        @Option(help: ArgumentHelp("The most jobs that run at once.", valueName: "count"))
        var concurrency: Int?

        @Option(help: "The most attempts that start in a period, like 10/s, 600/h or 500/15m.")
        var rate: String?

        @Option(help: ArgumentHelp("Reset a setting: concurrency or rate. Repeatable.", valueName: "option"))
        var unset: [String] = []

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { session in
                var body = JSONFields(JobLimitSettings(concurrency: concurrency.map { Int64($0) }, rate: rate))
                let settings = [("concurrency", "concurrency"), ("rate", "rate")]
                try JSONFields.check(unset: unset, among: settings.map(\.0))
                try body.keep(settings, of: try await subject.stored(in: session).map { JSONValue($0) }, unset: unset)
                try await session.change(
                    subject.request(.put, body.value, in: session),
                    saying: "\(subject.title) is set"
                )
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Remove a limit. The jobs that wait for it may start at once.",
            discussion: "Example:\n  thalweg limits delete --connection shop"
        )

        @OptionGroup var subject: Subject
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform {
                try await $0.change(subject.request(.delete, nil, in: $0), saying: "\(subject.title) is removed")
            }
        }
    }
}
