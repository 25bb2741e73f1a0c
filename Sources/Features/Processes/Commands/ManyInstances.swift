import CommandLineClient
import CommandParsing
import JSON

/// Options that select process instances by a filter instead of by key.
struct ManyInstancesOptions: ParsableArguments {
    @Option(name: .customLong("process"), help: ArgumentHelp("All instances of this BPMN process id.", valueName: "id"))
    var processID: String?

    @Option(help: "All instances in this state: active or suspended.")
    var state: String?

    @Flag(name: .customLong("yes"), help: "Do not ask for confirmation.")
    var isConfirmed = false

    /// Whether a filter was given.
    var isUsed: Bool { self.processID != nil || self.state != nil }

    /// Requires either keys or these options, not both.
    /// - Parameter needsActive: whether the operation excludes suspended instances.
    func check(_ keys: [KeyArgument], needsActive: Bool = false) throws {
        guard keys.isEmpty == self.isUsed else {
            throw ValidationError(
                keys.isEmpty
                    ? "No keys were given. Pass keys, or select instances with --process or --state."
                    : "Keys cannot be combined with --process or --state."
            )
        }
        if let state, !["active", "suspended"].contains(state.lowercased()) {
            throw ValidationError("--state must be active or suspended.")
        }
        if needsActive, self.state?.lowercased() == "suspended" {
            throw ValidationError(
                "This does not work on suspended instances. Resume them first with \"thalweg resume\"."
            )
        }
    }

    fileprivate var filter: JSONValue {
        var fields = JSONFields()
        fields["processDefinitionId"] = self.processID.map { .string($0) }
        fields["state"] = self.state.map { .string($0.uppercased()) }
        return fields.value
    }
}

/// What a command does to many instances.
struct ManyInstancesChange {
    /// Below `/process-instances`, with its query.
    var path: String
    /// The plural noun, as in "412 process instances". The singular drops its last letter.
    var noun = "process instances"
    /// The past participle, as in "cancelled".
    var result: String
    /// The request's fields other than the filter.
    var fields = JSONFields()

    /// As in "1 process instance".
    func counted(_ number: String) -> String { "\(number) \(number == "1" ? String(self.noun.dropLast()) : self.noun)" }
}

extension Session {
    /// The interval between progress polls.
    private static let pause = Duration.milliseconds(500)
    private static let shownFailures = 20

    /// Counts the instances and dry-runs the change on the first ones. After confirmation, changes all of them and
    /// waits for completion.
    func change(_ many: ManyInstancesOptions, _ change: ManyInstancesChange, isDryRun: Bool = false) async throws {
        var body = change.fields
        body["filter"] = many.filter
        let content = body.value
        func request(_ query: String) -> APIRequest {
            APIRequest(
                method: .post,
                path: "/process-instances/\(change.path)\(query)",
                body: .json(content),
                timeout: .seconds(120),
                subject: change.noun
            )
        }
        let forecast = try await self.withProgress({ "counting \(change.noun)" }) {
            try await self.connection.send(request((change.path.contains("?") ? "&" : "?") + "dryRun=true"))
        }
        if isDryRun { return try self.show(forecast) { BatchText.forecast(forecast, change) } }
        guard forecast.member("operationsTotalCount")?.integerValue != 0 else {
            return try self.show(forecast) { ["no \(change.noun) to be \(change.result)"] }
        }
        if many.isConfirmed {
            for warning in ChangeForecast.warnings(forecast) { Console.note(warning) }
        } else {
            try self.confirm(forecast, change)
        }
        let answer = try await self.withProgress({ "beginning" }) { try await self.connection.send(request("")) }
        try await self.follow(answer.text("batchOperationKey"), change)
    }

    /// Asks the user to type the number of instances, or "all" if that is unknown.
    private func confirm(_ forecast: JSONValue, _ change: ManyInstancesChange) throws(ClientFailure) {
        let expected = BatchText.confirmation(forecast)
        for line in BatchText.forecast(forecast, change) { Console.note(line) }
        guard let typed = Console.answer(to: "Type \(expected) to continue: ") else {
            throw .usage("this needs confirmation, but there is no terminal; use --yes to skip the prompt")
        }
        guard typed == expected else {
            throw .usage("you typed '\(typed)' instead of \(expected); nothing was changed")
        }
    }

    /// Shows a batch operation's progress until it ends.
    private func follow(_ key: String, _ change: ManyInstancesChange) async throws {
        if !self.isJSON {
            Console.note("batch operation \(key) has started; it continues if you interrupt this command")
        }
        let request = APIRequest(method: .get, path: "/batch-operations/\(key)", subject: "batch operation \(key)")
        var state = try await self.connection.send(request)
        while state.text("endDate").isEmpty {
            if self.terminal.showsProgress { Console.progress("\r\u{1B}[K\(BatchText.progress(state))") }
            try await Task.sleep(for: Self.pause)
            state = try await self.connection.send(request)
        }
        if self.terminal.showsProgress { Console.progress("\r\u{1B}[K") }
        let end = state
        try self.show(end) { [BatchText.summary(end, change)] }
        guard end.member("operationsFailedCount")?.integerValue ?? 0 > 0 else { return }
        var search = SearchRequest(collection: "/batch-operation-items", subject: "items of batch operation \(key)")
        search.filter["batchOperationKey"] = .string(key)
        search.filter["state"] = .string("FAILED")
        let failed = try SearchPage(try await self.connection.send(search.page(limit: Self.shownFailures)))
        for item in failed.items {
            Console.note(TerminalText.sanitized("\(item.text("itemKey")): \(item.text("errorMessage"))"))
        }
        throw ClientFailure.refused(
            "\(end.digits("operationsFailedCount")) of \(change.counted(end.digits("operationsTotalCount"))) could not "
                + "be \(change.result)"
        )
    }
}

/// Formats the status of a batch operation.
enum BatchText {
    static func forecast(_ forecast: JSONValue, _ change: ManyInstancesChange) -> [String] {
        let count = (Self.isMore(forecast) ? "at least " : "") + change.counted(forecast.digits("operationsTotalCount"))
        let failures = forecast.member("failures")?.arrayValue ?? []
        var lines = ["\(count) will be \(change.result)"]
        if !failures.isEmpty {
            lines.append("\(failures.count) of the first \(forecast.digits("triedCount")) would fail:")
            lines += failures.prefix(5).map {
                TerminalText.sanitized("  \($0.text("itemKey")): \($0.text("errorMessage"))")
            }
        }
        return lines + ChangeForecast.warnings(forecast)
    }

    /// Whether the count is only a lower bound.
    private static func isMore(_ forecast: JSONValue) -> Bool {
        forecast.member("hasMoreTotalItems")?.boolValue == true
    }

    /// What the user has to type.
    static func confirmation(_ forecast: JSONValue) -> String {
        Self.isMore(forecast) ? "all" : forecast.digits("operationsTotalCount")
    }

    static func progress(_ state: JSONValue) -> String {
        let done = ["operationsCompletedCount", "operationsFailedCount"].reduce(0) {
            $0 + (state.member($1)?.integerValue ?? 0)
        }
        let total = state.member("operationsTotalCount")?.integerValue ?? 0
        return "\(TerminalText.grouped(done)) of \(TerminalText.grouped(total))"
            + (state.text("state") == "SUSPENDED" ? ", suspended" : "")
    }

    static func summary(_ state: JSONValue, _ change: ManyInstancesChange) -> String {
        let count = change.counted(state.digits("operationsCompletedCount"))
        let end = state.text("state") == "CANCELED" ? "; the batch operation was cancelled" : ""
        return "\(count) \(change.result)\(end)"
    }
}
