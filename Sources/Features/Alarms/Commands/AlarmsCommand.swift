import CommandLineClient
import CommandParsing
import JSON

struct AlarmsCommand: AsyncParsableCommand, Noun {
    static let configuration = CommandConfiguration(
        commandName: "alarms",
        abstract: "List, watch, acknowledge and silence alarms; test channels.",
        discussion: """
            Examples:
              thalweg alarms
              thalweg alarms silence node-3 --for 2h
            """,
        subcommands: [
            List.self, ShowCommand<Self>.self, History.self, Acknowledge.self, Silence.self, Unsilence.self, Test.self,
        ],
        defaultSubcommand: List.self
    )

    static let lookup = ItemLookup("alarm", example: "node-down:node-3") { id, session in
        AlarmList(document: try await session.connection.send(.alarms(withCleared: true)))
            .documents { $0.id == id }.first
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List open alarms and silences.",
            discussion: """
                Works without a quorum, too.

                Examples:
                  thalweg alarms
                  thalweg alarms --watch

                With --json the server's response is printed; with --watch, one line for each alarm that changes.
                """
        )

        @Flag(help: "Include alarms that have cleared.")
        var all = false

        @Flag(help: "Keep running, and print each change.")
        var watch = false

        @Flag(help: "Exit with 1 if an alarm is neither acknowledged nor silenced, or the node has no quorum.")
        var strict = false

        @OptionGroup var common: CommonOptions

        func validate() throws {
            if watch, strict || all { throw ValidationError("--watch cannot be combined with --all or --strict.") }
        }

        func run() async throws {
            try await common.perform { session in
                if watch { return try await Self.follow(session) }
                let list = AlarmList(document: try await session.connection.send(.alarms(withCleared: all)))
                try session.show(list.document) {
                    list.lines(width: session.terminal.width, style: session.terminal.style)
                }
                if strict, list.isWithoutQuorum || list.items.contains(where: { $0.state == "raised" }) {
                    throw ClientFailure.refused("")
                }
            }
        }

        private static func follow(_ session: Session) async throws {
            var last: AlarmList?
            var isLost = false
            while true {
                do {
                    let list = AlarmList(document: try await session.connection.send(.alarms(withCleared: true)))
                    if last == nil || isLost {
                        Console.note("Watching \(session.connection.address.base); Ctrl-C quits.")
                    }
                    for alarm in list.changes(since: last) {
                        try session.show(alarm) {
                            AlarmList.block(
                                alarm.read(as: ListedAlarm.self),
                                session.terminal.width,
                                session.terminal.style
                            )
                        }
                    }
                    (last, isLost) = (list, false)
                } catch let failure as ClientFailure where last != nil && failure.code != .outputClosed {
                    if !isLost { CommonOptions.report(failure, isJSON: session.isJSON) }
                    isLost = true
                }
                try await Task.sleep(for: .milliseconds(500))
            }
        }
    }

    struct History: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "history",
            abstract: "Show what was raised, acknowledged, silenced and cleared, oldest first.",
            discussion: "The cluster keeps the last 1,000 entries.\n\nExample:\n  thalweg alarms history | tail"
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform(watch) { session in
                let answer = try await session.connection.send(.alarmHistory)
                var table = Table([.time("TIME"), .key("EVENT"), .key("ALARM"), .message("TEXT")])
                for line in answer.items(as: AlarmHistoryLine.self) {
                    table.append([TerminalText.timestamp(line.time), line.event, line.subject, line.text])
                }
                try session.show(answer) {
                    table.rows.isEmpty ? ["No alarms so far."] : table.lines(fitting: session.terminal.width)
                }
            }
        }
    }

    struct Acknowledge: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "acknowledge",
            abstract: "Acknowledge an alarm. Reminders stop unless its severity rises.",
            discussion: "Example:\n  thalweg alarms acknowledge node-down:node-3 --comment 'replacing the disk'",
            aliases: ["ack"]
        )

        @Argument(help: "The alarm, as 'thalweg alarms' shows it.")
        var id: String

        @Option(help: "A note for the history.")
        var comment = ""

        @OptionGroup var common: CommonOptions

        func run() async throws {
            let fields = JSONFields(AlarmAcknowledgement(id: id, comment: comment))
            try await post("acknowledge", fields, "alarm \(id)", common) { _ in "Acknowledged \(id)." }
        }
    }

    struct Silence: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "silence",
            abstract: "Silence alarms, now or during a maintenance window.",
            discussion: """
                Examples:
                  thalweg alarms silence node-3 --for 2h --comment 'new disk'
                  thalweg alarms silence '*' --from 2027-01-31T22:00:00Z --for 4h
                """
        )

        @Argument(help: "An alarm's id, kind or source. A trailing * is a wildcard.")
        var match: String

        @Option(name: .customLong("for"), help: "For how long, like 30m or 2h.", transform: DurationArgument.argument)
        var duration: DurationArgument

        @Option(help: ArgumentHelp("When it starts. Default: now.", valueName: "time"))
        var from: String?

        @Option(help: "The reason for the silence.")
        var comment = ""

        @OptionGroup var common: CommonOptions

        func run() async throws {
            let seconds = (duration.milliseconds + 999) / 1_000
            let fields = JSONFields(SilenceRequest(match: match, seconds: seconds, startsAt: from, comment: comment))
            try await post("silence", fields, "the silence", common) { answer in
                let silence = answer.read(as: ListedSilence.self)
                let times = [silence.startsAt, silence.endsAt].map { TerminalText.timestamp($0) }
                return "Silenced \(match) from \(times[0]) until \(times[1])."
            }
        }
    }

    struct Unsilence: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unsilence",
            abstract: "End a silence early, or cancel a maintenance window.",
            discussion: "Example:\n  thalweg alarms unsilence node-3"
        )

        @Argument(help: "What was silenced, as 'thalweg alarms' shows it.")
        var match: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            let fields = JSONFields(UnsilenceRequest(match: match))
            try await post("unsilence", fields, "the silence", common) { _ in "\(match) is no longer silenced." }
        }
    }

    struct Test: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "test",
            abstract: "Send a test notification, and report whether the receiver accepted it.",
            discussion: """
                The node that receives this command sends the notification. Any node may have to send alarms, so test \
                each.

                Example:
                  thalweg alarms test pager --server http://10.0.0.2:8080
                """
        )

        @Argument(help: "The name of a channel in the alarm settings.")
        var channel: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            let fields = JSONFields(ChannelTestRequest(channel: channel))
            try await post("test", fields, "the channel \(channel)", common) { _ in
                "\(channel) accepted the notification."
            }
        }
    }

    private static func post(
        _ action: String,
        _ fields: JSONFields,
        _ subject: String,
        _ common: CommonOptions,
        sentence: (JSONValue) -> String
    ) async throws {
        try await common.perform { session in
            let answer = try await session.withProgress({ "waiting for \(session.connection.address.base)" }) {
                try await session.connection.send(.alarms(action, fields, subject: subject))
            }
            try session.show(answer.isNull ? fields.value : answer) { [TerminalText.sanitized(sentence(answer))] }
        }
    }
}
