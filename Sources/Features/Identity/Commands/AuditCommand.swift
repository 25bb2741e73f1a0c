import CommandLineClient
import CommandParsing
import JSON

struct AuditCommand: AsyncParsableCommand, Noun {
    static let configuration = CommandConfiguration(
        commandName: "audit",
        abstract: "List the audit log, and verify its integrity.",
        discussion: """
            Examples:
              thalweg audit list --actor ada
              thalweg audit verify
            """,
        subcommands: [List.self, ShowCommand<Self>.self, Verify.self]
    )

    static let lookup = ItemLookup(
        "audit entry",
        in: SearchRequest(collection: "/audit-logs", subject: "the audit log"),
        by: "auditLogKey"
    )

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List changes and denied requests, newest first.",
            discussion: """
                Example:
                  thalweg audit list --actor ada --failed
                """
        )

        @Option(help: ArgumentHelp("Filter by user or client.", valueName: "id"))
        var actor: String?

        @Option(help: ArgumentHelp("Filter by the key or id of an entity.", valueName: "key"))
        var entity: String?

        @Flag(help: "Only failed or denied requests.")
        var failed = false

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            var search = SearchRequest(collection: "/audit-logs", subject: "the audit log", sortField: "auditLogKey")
            search.isDescending = true
            search.filter = JSONFields(texts: ["actorId": actor, "entityKey": entity, "result": failed ? "FAIL" : nil])
            let format = ListFormat(
                emptyText: "no entries",
                columns: [.time("TIME"), .text("WHO"), .text("WHAT"), .text("ON"), .number("STATUS")]
            ) { item in
                let count = item.digits("count")
                let about = [item.text("entityKey"), item.text("relatedEntityKey")].filter { !$0.isEmpty }
                return [
                    TerminalText.timestamp(item.text("timestamp")),
                    item.member("actorId")?.stringValue ?? item.text("source"),
                    (count == "1" ? "" : "\(count) × ") + Self.brief(item.text("operation")),
                    about.joined(separator: " "), item.digits("status"),
                ]
            }
            try await self.common.perform { try await $0.list(search, options: self.list, format: format) }
        }

        /// `POST /v2/jobs/{jobKey}/completion` as `jobs/completion`.
        private static func brief(_ operation: String) -> String {
            let words = operation.split(whereSeparator: { $0 == " " || $0 == "/" })
            let path = words.dropFirst().filter { !["v2", "thalweg", "v1"].contains($0) && $0.first != "{" }
            return (words.first == "POST" ? "" : "\(words.first ?? "") ") + path.joined(separator: "/")
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Check that no entry was changed or removed.",
            discussion: """
                Each entry contains the hash of the previous one. Anyone who can write to the data folders could \
                recompute all hashes, or remove the newest entries. To detect that, store the printed hashes elsewhere \
                and pass them to a later run with --anchor. The exit code is 1 if verification fails.

                Examples:
                  thalweg audit verify
                  thalweg audit verify --anchor "$HASH"
                """
        )

        @Option(help: ArgumentHelp("A hash from an earlier run that must still exist; repeatable.", valueName: "hash"))
        var anchor: [String] = []

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                var request = APIRequest(
                    .get,
                    "audit",
                    "verification",
                    root: APIRequest.ownRoot,
                    about: "the audit log"
                )
                request.timeout = .seconds(600)
                let answer = try await session.withProgress({ "checking" }) {
                    try await session.connection.send(request)
                }
                let trails = answer.items(as: VerifiedAuditTrail.self)
                try session.show(answer) { trails.flatMap(Self.lines) }
                var faults = trails.compactMap { item in item.fault.map { "\(item.trail): \($0)" } }
                for anchor in self.anchor {
                    let hash = anchor.filter { !$0.isWhitespace }.lowercased()
                    guard hash.utf8.count == 64, hash.allSatisfy(\.isHexDigit) else {
                        faults.append(
                            "the anchor '\(TerminalText.sanitized(anchor))' is not a hash, so it was not checked; "
                                + "pass the 64 digits that an earlier run printed, one hash to each --anchor"
                        )
                        continue
                    }
                    var search = SearchRequest(collection: "/audit-logs", subject: "the audit log")
                    search.filter = JSONFields(texts: ["hash": hash])
                    var page = search.page(limit: 1)
                    page.isForAllTenants = true
                    if try SearchPage(await session.connection.send(page)).items.isEmpty {
                        faults.append(
                            "no entry has the hash \(hash): the log was rewritten, or the entry has aged out "
                                + "or was lost in a restore"
                        )
                    }
                }
                guard faults.isEmpty else { throw ClientFailure.refused(faults.joined(separator: "\n")) }
            }
        }

        private static func lines(_ item: VerifiedAuditTrail) -> [String] {
            let name = item.trail.lowercased()
            guard item.fault == nil else { return ["\(name): BROKEN"] }
            guard item.lastSequence != 0 else { return ["\(name): no entries"] }
            return ["\(name): entries \(item.firstSequence) to \(item.lastSequence) are intact", "  \(item.hash)"]
                .map { TerminalText.sanitized($0) }
        }
    }
}
