import CommandLineClient
import CommandParsing
import JSON

struct LogsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs",
        abstract: "Show, follow or search the logs of built-in jobs.",
        discussion: """
            Logs are available from any node. For a long log, the first MiB and the last lines are shown, unless you \
            pass --whole. --grep searches the whole log. A line starting with "==" names the job and attempt of the \
            lines below it. The runner's own messages start with "--".

            Examples:
              thalweg logs 2251799813685260
              thalweg logs 2251799813685260 --follow
              thalweg logs 2251799813685260 --whole > job.log
              thalweg logs --process nightly-prices --grep "permission denied"

            With --json each piece of a log is one line of JSON.
            """
    )

    private static let pageLimit = 100

    @Argument(
        help: "Key of a job, or of a process instance (including its child instances).",
        transform: KeyArgument.argument
    )
    var key: KeyArgument?

    @Option(help: ArgumentHelp("Only jobs of this process.", valueName: "id"))
    var process: String?

    @Option(help: ArgumentHelp("Only jobs of this element.", valueName: "id"))
    var element: String?

    @Option(help: ArgumentHelp("Only lines that contain this text.", valueName: "text"))
    var grep: String?

    @Flag(name: .shortAndLong, help: "Follow the log until the job or instance has ended.")
    var follow = false

    @Flag(help: "Show long logs in full.")
    var whole = false

    @OptionGroup var common: CommonOptions

    func validate() throws {
        guard !self.whole || !self.follow else { throw ValidationError("--whole cannot be combined with --follow.") }
        guard self.key != nil || !self.follow else {
            throw ValidationError("--follow requires the key of a job or an instance.")
        }
        guard self.key != nil || self.process != nil || self.grep != nil else {
            throw ValidationError("Pass the key of a job or an instance, --process or --grep.")
        }
    }

    func run() async throws {
        try await self.common.perform { session in
            let root = APIRequest.ownRoot
            var search = SearchRequest(
                collection: "/job-logs",
                subject: "logs",
                sortField: "logKey",
                root: root,
                filtersByTenant: true
            )
            search.filter = JSONFields(texts: ["processDefinitionId": self.process, "elementId": self.element])
            search.filter["text"] = self.grep.map { text in
                let escaped = text.map { "*?\\".contains($0) ? "\\\($0)" : "\($0)" }.joined()
                return JSONValue(members: ["$like": .string("*\(escaped)*")])
            }
            var (cursor, heading) = (String?.none, "")
            var long = WholeLogs(session, grep: self.grep)
            if self.whole || self.grep != nil && !self.follow {
                try await long.find(key: self.key?.text, process: self.process, element: self.element)
            }
            while true {
                // Checked first, so that the following pages contain everything that was written before the end.
                let subject = try await self.subject(session)
                if let subject, let key { search.filter[subject.field] = .string(key.text) }
                while true {
                    let page = try SearchPage(
                        await session.connection.send(search.page(limit: Self.pageLimit, after: cursor))
                    )
                    for item in page.items where try await !long.show(inPlaceOf: item, heading: &heading) {
                        try session.show(item) { self.lines(of: item, heading: &heading) }
                    }
                    cursor = page.endCursor ?? cursor
                    if page.items.count < Self.pageLimit { break }
                }
                guard self.follow, subject?.hasEnded == false else { break }
                try await Task.sleep(for: .milliseconds(500))
            }
            try await long.showRest(heading: &heading)
            if cursor == nil, long.isEmpty, !session.isJSON { Console.note("no log lines") }
        }
    }

    /// The kind of entity that the key belongs to; nil without a key.
    private func subject(_ session: Session) async throws -> (field: String, hasEnded: Bool)? {
        guard let key else { return nil }
        do {
            let instance = try await session.connection.send(.processInstance(key.text))
            let isCalled = instance.member("parentProcessInstanceKey") != nil
            return (isCalled ? "processInstanceKey" : "rootProcessInstanceKey", instance.member("endDate") != nil)
        } catch let failure as ClientFailure where failure.status == 404 {
            var search = SearchRequest(collection: "/jobs", subject: "jobs")
            search.filter["jobKey"] = .string(key.text)
            let job = try SearchPage(await session.connection.send(search.page(limit: 1))).items.first
            return ("jobKey", job == nil || job?.member("endTime") != nil)
        }
    }

    private func lines(of item: JSONValue, heading: inout String) -> [String] {
        var lines = item.text("text").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        if lines.last?.isEmpty == true { lines.removeLast() }
        let prefix = ["NOTE": "-- ", "PROGRESS": "-- progress: "][item.text("stream")] ?? ""
        let shown = lines.filter { line in self.grep.map { line.contains($0) } ?? true }.map { prefix + $0 }
        let own = WholeLogs.heading(of: item)
        guard !shown.isEmpty else { return [] }
        let time = TerminalText.timestamp(item.text("time"))
        return ((exchange(&heading, with: own) == own ? [] : ["\(own), \(time)"]) + shown).map(TerminalText.sanitized)
    }
}

struct LocksCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "locks",
        abstract: "List the locks and semaphores that built-in jobs hold.",
        discussion: """
            To release a lock, cancel the instance that holds it. The next job that requests the lock then acquires it.

            Example:
              thalweg locks
            """
    )

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        let search = SearchRequest(
            collection: "/locks",
            subject: "locks",
            sortField: "name",
            root: APIRequest.ownRoot,
            filtersByTenant: true
        )
        let format = ListFormat(
            none: "no locks are held",
            [
                "INSTANCE": "holderInstanceKey", "LOCK": "name", "HOLDER": "holder", "SINCE": "acquiredAt",
                "UNTIL": "expiresAt",
            ]
        )
        try await self.common.perform { try await $0.list(search, options: self.list, format: format) }
    }
}
