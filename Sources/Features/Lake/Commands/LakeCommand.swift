package import CommandLineClient
import CommandParsing
import JSON

package var lakeCommands: Subcommands { [.data: [LakeCommand.self]] }

struct LakeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lake",
        abstract: "Watch and operate the data lake.",
        discussion: """
            The server needs --lake.

            Example:
              thalweg lake flush
              thalweg lake status
            """,
        subcommands: [
            Status.self, Flush.self, Verify.self, LakeExportCommand.self, Compact.self, Erase.self, Resume.self,
        ],
        defaultSubcommand: Status.self
    )

    static func request(_ action: String, _ body: JSONValue = JSONValue(members: [:])) -> APIRequest {
        APIRequest(
            method: .post,
            root: APIRequest.ownRoot,
            path: "/lake/\(action)",
            body: .json(body),
            // The server gives up first, and says why.
            timeout: .seconds(1_860),
            isForAllTenants: true,
            subject: "the lake"
        )
    }

    static func gapLines(_ gaps: [JSONValue]) -> [String] {
        gaps.map { gap in
            let rows = gap.member("rows")?.int64Value.map { "\($0)" } ?? "an unknown number of"
            let what =
                gap.member("table")?.stringValue.map { "\(rows) rows of \($0)" }
                ?? "events of group \(gap.digits("group"))"
            let limits = ["from", "until"].compactMap { name in gap.member(name)?.stringValue.map { " \(name) \($0)" } }
            return "lost: \(what)\(limits.joined())"
        }
    }

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show the lake's lag, and the size of its tables.",
            discussion: "Example:\n  thalweg lake status"
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform(watch) { session in
                let request = APIRequest(.get, "lake", root: APIRequest.ownRoot, about: "the lake")
                let answer = try await session.connection.send(request)
                try session.show(answer) {
                    let status = answer.read(as: LakeStatus.self)
                    var table = Table([.text("TABLE"), .number("ROWS"), .number("FILES"), .number("BYTES")])
                    for item in status.tables {
                        table.append([item.name, "\(item.rows)", "\(item.files)", "\(item.bytes)"])
                    }
                    let lag = status.lagMilliseconds / 100
                    let lines = [
                        "lake: \(status.location), written by node \(status.writer)",
                        "lag: \(lag / 10).\(lag % 10) s",
                    ]
                    let failure = status.failure.map { ["failure: \($0)"] } ?? []
                    return (lines + failure + gapLines(status.gaps)).map(TerminalText.sanitized)
                        + table.lines(fitting: session.terminal.width)
                }
            }
        }
    }

    struct Flush: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "flush",
            abstract: "Make all that has happened so far visible in the tables.",
            discussion: "Example:\n  thalweg lake flush"
        )

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { try await $0.change(request("flush"), saying: "the lake is up to date") }
        }
    }

    struct Compact: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "compact",
            abstract: "Merge small files now. The server also does this by itself.",
            discussion: "Example:\n  thalweg lake compact --vacuum"
        )

        @Flag(help: "Also delete all replaced files at once. Queries that still read them fail.")
        var vacuum = false

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { session in
                let body = JSONValue(LakeCompactionRequest(vacuum: vacuum))
                let answer = try await session.connection.send(request("compaction", body))
                try session.show(answer) { ["files merged: \(answer.read(as: LakeCompactionResult.self).mergedFiles)"] }
            }
        }
    }

    struct Erase: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "erase",
            abstract: "Remove all rows of process instances, and delete the files that had them.",
            discussion: """
                This cannot be undone. It includes the ended instances that they have called.

                Example:
                  thalweg lake erase 2251799813685249
                """
        )

        @Argument(help: "The keys of up to 1,000 process instances.", transform: KeyArgument.argument)
        var keys: [KeyArgument]

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { session in
                let body = JSONValue(LakeErasureRequest(keys: keys.map(\.text)))
                let answer = try await session.connection.send(request("erasure", body))
                try session.show(answer) { ["rows erased: \(answer.read(as: LakeErasureResult.self).erasedRows)"] }
            }
        }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume",
            abstract: "Go on after a loss that 'lake status' reports.",
            discussion: """
                Skips events that have expired, begins a new lake if the old one is gone, or takes over the lake of \
                the cluster that this one was restored from. The rows of the period that the restore has lost \
                move to the tables in lost/. Tables with a damaged log are repaired.

                Example:
                  thalweg lake resume
                """
        )

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform { try await $0.change(request("resume"), saying: "the lake is up to date") }
        }
    }
}
