import CommandLineClient
import CommandParsing
import JSON

extension SubscriptionsCommand {
    struct Pull: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pull",
            abstract: "Print the waiting events, one a line, and acknowledge them.",
            discussion: """
                Events are acknowledged after they are printed, so those of an interrupted command may come again.

                Example:
                  thalweg subscriptions pull audit --json --follow
                """
        )
        private static let batchSize = 10_000
        private static let longPoll: Int64 = 20_000

        @Flag(name: .shortAndLong, help: "Keep waiting for events, also while the cluster is unavailable.")
        var follow = false

        @Option(help: ArgumentHelp("Stop after so many events.", valueName: "count"))
        var limit: Int?

        @Option(
            help: ArgumentHelp("Stop only after no event has come for so long.", valueName: "duration"),
            transform: DurationArgument.argument
        )
        var wait: DurationArgument?

        @OptionGroup var named: Named

        func validate() throws {
            if let limit, limit < 1 { throw ValidationError("--limit must be at least 1.") }
        }

        func run() async throws {
            try await named.common.perform { session in
                var (left, printed, isComplete) = (limit ?? .max, String?.none, true)
                var lastEvent = ContinuousClock.now
                while left > 0 {
                    let idle = Int64((ContinuousClock.now - lastEvent) / .milliseconds(1))
                    let patience = follow ? .max : max(0, (wait?.milliseconds ?? 0) - idle)
                    let body = EventPullRequest(
                        acknowledge: printed,
                        limit: min(left, Self.batchSize),
                        wait: min(patience, Self.longPoll)
                    )
                    let answer = try await send("/pull", JSONFields(body), in: session)
                    let progress = answer.read(as: EventPullProgress.self)
                    let events = answer.member("events")?.arrayValue ?? []
                    try Console.lines(events.map { session.isJSON ? $0.compactText : Self.line($0) })
                    printed = events.isEmpty ? nil : progress.cursor
                    left -= events.count
                    if !events.isEmpty { lastEvent = .now }
                    isComplete = left <= 0 || progress.unavailableGroups.isEmpty
                    if !progress.hasMore, !follow, wait == nil || events.isEmpty && patience <= Self.longPoll { break }
                }
                if let printed {
                    _ = try await send(
                        "/acknowledgement",
                        JSONFields(EventAcknowledgement(cursor: printed)),
                        in: session
                    )
                }
                guard isComplete else {
                    let message = "some groups are unavailable, so more events may be waiting; pull again later"
                    throw ClientFailure(code: .unavailable, message: message)
                }
            }
        }

        /// Both requests are safe to retry, whatever their outcome.
        private func send(_ action: String, _ body: JSONFields, in session: Session) async throws -> JSONValue {
            var (body, attempt) = (body, 0)
            while true {
                var request = named.request(session, .post, action, body)
                request.timeout = .seconds(60)
                do {
                    return try await session.connection.send(request)
                } catch let failure as ClientFailure where failure.status == 409 && body["acknowledge"] != nil {
                    // Somebody has moved the subscription meanwhile.
                    body["acknowledge"] = nil
                } catch let failure as ClientFailure where ReportPolicy.isPassing(failure) {
                    attempt += 1
                    guard follow || attempt < 3 else { throw failure }
                    if follow, attempt == 1 { Console.note("\(failure.message); trying again") }
                    try await Task.sleep(for: RetryDelay.request.wait(after: attempt, jitter: .random(in: 0..<1)))
                }
            }
        }

        private static func line(_ event: JSONValue) -> String {
            let cells = [
                event.text("time"), event.text("type"), event.text("subject"), event.member("data")?.compactText,
            ]
            return TerminalText.sanitized(cells.compactMap { $0 }.joined(separator: "  "))
        }
    }
}
