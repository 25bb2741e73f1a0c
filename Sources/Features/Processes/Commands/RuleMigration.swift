import CommandLineClient
import CommandParsing
import JSON

/// The options of `migrate --rule`.
struct MigrationRuleOptions: ParsableArguments {
    @Option(
        name: .customLong("rule"),
        help: ArgumentHelp("IF (condition) THEN MIGRATE TO \"process[:version]\"; repeatable.", valueName: "rule")
    )
    var rules: [String] = []

    @Option(help: ArgumentHelp("Only instances of this version.", valueName: "number"))
    var fromVersion: Int?

    @Option(help: ArgumentHelp("Pause after this many instances have been migrated.", valueName: "count"))
    var canary: Int?

    @Option(help: ArgumentHelp("Pause when more instances than this have failed.", valueName: "count"))
    var maxFailures: Int?

    @Option(help: ArgumentHelp("Instances a second. Default: 2000.", valueName: "count"))
    var rate: Int?

    @Flag(help: "Also migrate instances that are past a new step. They do not run it.")
    var allowPast = false

    @Flag(help: "Leave instances alone that match rules with different targets.")
    var rejectOverlap = false

    @OptionGroup var change: ReasonOption

    var isUsed: Bool {
        [fromVersion, canary, maxFailures, rate].contains { $0 != nil } || allowPast || rejectOverlap
            || change.reason != nil
    }

    func body(process: String, _ mappings: [ElementMapping], _ session: Session) -> RuleMigrationRequest {
        RuleMigrationRequest(
            processID: process,
            tenantID: session.connection.tenant,
            rules: rules,
            reason: change.reason,
            version: fromVersion,
            canary: canary,
            rate: rate,
            maxFailures: maxFailures,
            allowsPast: allowPast,
            rejectsOverlap: rejectOverlap,
            mappings: mappings
        )
    }
}

extension Session {
    private static let pollInterval = Duration.milliseconds(250)
    private static let listedFailures = 20
    /// How many requests for the progress may fail in a row, as they do while a leader is elected.
    private static let failedPolls = 40

    /// - Parameter asks: whether a user at a terminal confirms the result of a dry run first.
    func migrate(_ body: RuleMigrationRequest, isDryRun: Bool, asks: Bool) async throws {
        func send(_ query: String, _ label: String) async throws -> JSONValue {
            let request = APIRequest(
                method: .post,
                root: APIRequest.ownRoot,
                path: "/migrations" + query,
                body: .json(JSONValue(body)),
                timeout: .seconds(600),
                isForAllTenants: true,
                subject: "the migration"
            )
            do {
                return try await self.withProgress({ label }) { try await self.connection.send(request) }
            } catch let failure as ClientFailure where failure.status == 404 {
                // What is missing is the process or a rule's target, which the server's reason names.
                let missing = "\(request.subject) was not found"
                throw ClientFailure.refused(failure.message.replacing(missing, with: "the migration cannot start"))
            }
        }
        if isDryRun || asks && self.terminal.showsProgress {
            let answer = try await send("?dryRun=true", "trying the rules")
            let preview = answer.read(as: MigrationPreview.self)
            if isDryRun { return try self.show(answer) { MigrationText.preview(preview) } }
            for line in MigrationText.preview(preview) { Console.note(line) }
            let expected = String(preview.consistent)
            if let typed = Console.answer(to: "Type \(expected) to continue: "), typed != expected {
                throw ClientFailure.usage("you did not type \(expected); nothing was changed")
            }
        }
        let key = try await send("", "starting").text("batchOperationKey")
        if !self.isJSON { Console.note("migration \(key) has started; it continues if you interrupt this command") }
        try await self.followMigration(key)
    }

    /// The migration's counts with the state of its batch operation, which is read first so that they are not older.
    func migration(_ key: String) async throws -> JSONValue {
        let subject = "migration \(key)"
        let operation = try await self.connection.send(APIRequest(.get, "batch-operations", key, about: subject))
        let request = APIRequest(.get, "migrations", key, root: APIRequest.ownRoot, about: subject)
        var fields = try await self.connection.send(request).objectValue ?? JSONObject()
        for name in ["state", "startDate", "endDate"] { fields.set(name, operation.member(name) ?? .null) }
        fields.set("total", operation.member("operationsTotalCount") ?? .null)
        return .object(fields)
    }

    /// Shows the progress until the migration has ended or paused.
    func followMigration(_ key: String) async throws {
        var failures = 0
        while true {
            do {
                let state = try await self.migration(key)
                let isOver = state.text("state") == "SUSPENDED" || !state.text("endDate").isEmpty
                if self.terminal.showsProgress {
                    Console.progress("\r\u{1B}[K" + (isOver ? "" : MigrationText.progress(state)))
                }
                if isOver { break }
                failures = 0
            } catch let failure as ClientFailure where failure.code != .refused && failures < Self.failedPolls {
                failures += 1
            }
            try await Task.sleep(for: Self.pollInterval)
        }
        let end = try await self.showMigration(key)
        if end.text("state") == "CANCELED" { throw ClientFailure.refused("migration \(key) was cancelled") }
        if end.text("pausedBy") == "FAILURE_LIMIT", end.text("state") == "SUSPENDED" {
            throw ClientFailure.refused("more than \(end.digits("maxFailures")) instances could not be migrated")
        }
    }

    @discardableResult
    func showMigration(_ key: String) async throws -> JSONValue {
        let state = try await self.migration(key)
        var search = SearchRequest(collection: "/batch-operation-items", subject: "items of migration \(key)")
        search.filter = JSONFields(texts: ["batchOperationKey": key, "state": "FAILED"])
        let failed = try SearchPage(try await self.connection.send(search.page(limit: Self.listedFailures))).items
        var fields = state.objectValue ?? JSONObject()
        fields.set("failures", .array(failed))
        try self.show(.object(fields)) { MigrationText.result(state, failures: failed) }
        return state
    }
}

enum MigrationText {
    private static let outcomes = ["migrated", "inconsistent", "denied", "overlapping", "unmatched", "gone"]

    /// Of a migration's row.
    static func counts(_ state: JSONValue) -> String { counts(outcomes.map { (state.digits($0), $0) }) }

    /// As in "300 migrated, 50 inconsistent". The first is given even if it is 0.
    private static func counts(_ named: [(count: some CustomStringConvertible, name: String)]) -> String {
        named.filter { $0.name == named[0].name || $0.count.description != "0" }.map { "\($0.count) \($0.name)" }
            .joined(separator: ", ")
    }

    static func progress(_ state: JSONValue) -> String {
        let done = outcomes.reduce(0) { $0 + (state.member($1)?.integerValue ?? 0) }
        return "\(done) of \(state.digits("total")) instances: \(counts(state))"
    }

    static func preview(_ preview: MigrationPreview) -> [String] {
        let matching = [
            (preview.consistent, "consistent"), (preview.inconsistent, "inconsistent"), (preview.denied, "denied"),
            (preview.overlapping, "overlapping"),
        ]
        var lines = [
            "\(preview.total) instances: \(preview.matching) matching, \(preview.unmatched) unmatched",
            "of those matching: " + counts(matching),
        ]
        for rule in preview.rules where preview.rules.count > 1 {
            lines.append("  \(counts([(rule.matching, "matching"), (rule.consistent, "consistent")])): \(rule.text)")
        }
        lines += preview.failures.prefix(5).flatMap { failure($0.message, of: $0.instanceKey) }
        lines += preview.warnings.map { "warning: \($0)" }
        return lines.map { TerminalText.sanitized($0) }
    }

    static func result(_ state: JSONValue, failures failed: [JSONValue]) -> [String] {
        var lines = [progress(state)]
        lines += failed.flatMap { failure($0.text("errorMessage"), of: $0.text("processInstanceKey")) }
        if state.text("state") == "SUSPENDED" {
            let cause = ["CANARY": " after the canary", "FAILURE_LIMIT": " at the failure limit"][
                state.text("pausedBy")
            ]
            lines.append(
                "paused\(cause ?? ""); continue with: thalweg migrations resume \(state.text("batchOperationKey"))"
            )
        } else if state.text("state") != "COMPLETED" {
            lines.append(state.text("state").lowercased())
        }
        return lines.map { TerminalText.sanitized($0) }
    }

    private static func failure(_ message: String, of instanceKey: String) -> [String] {
        message.split(separator: "\n").map { "  \(instanceKey): \($0)" }
    }
}
