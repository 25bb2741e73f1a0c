import Basics
import CommandLineClient
import CommandParsing
import JSON

/// What concerns a collection as a whole.
extension ObjectsCommand {
    private static func search(_ collection: String, sortedBy field: String, in session: Session) -> SearchRequest {
        var search = SearchRequest(
            collection: "/\(collection)",
            subject: collection,
            sortField: field,
            root: APIRequest.ownRoot
        )
        search.filter["tenantId"] = session.connection.tenant.map { .string($0) }
        return search
    }

    private static func count(_ name: String, of item: JSONValue) -> String {
        TerminalText.grouped(item.member(name)?.integerValue ?? 0)
    }

    struct Collections: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "collections",
            abstract: "List collections.",
            discussion: """
                Example:
                  thalweg objects collections
                """
        )

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            let format = ListFormat(
                emptyText: "no collections; store something with: thalweg objects put",
                columns: [
                    .key("NAME"), .text("TENANT").dropped(1), .number("OBJECTS"), .number("BYTES"),
                    .number("VERSIONS KEPT").dropped(2), .text("TYPE").dropped(3), .message("INDEXES"),
                ],
                cells: { item in
                    [item.text("name"), item.text("tenantId")]
                        + ["objectCount", "byteCount", "keepVersions"].map { ObjectsCommand.count($0, of: item) }
                        + [item.text("type")]
                        + [(item.member("indexes")?.arrayValue ?? []).compactMap(\.stringValue).joined(separator: ", ")]
                }
            )
            try await self.common.perform { session in
                let search = ObjectsCommand.search("collections", sortedBy: "name", in: session)
                try await session.list(search, options: self.list, format: format)
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the objects of a collection.",
            discussion: """
                Example:
                  thalweg objects list invoices/2027-
                """
        )

        @Argument(help: "COLLECTION, or COLLECTION/PREFIX to filter by name prefix.")
        var collection: String

        @Flag(name: .customLong("versions"), help: "Include older versions.")
        var showsVersions = false

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            let format = ListFormat(
                emptyText: "no objects",
                columns: [
                    .key("NAME"), .number("VERSION"), .number("BYTES"), .text("TYPE").dropped(3), .time("STORED"),
                    .time("EXPIRES").dropped(2), .text("TENANT").dropped(1),
                ],
                cells: { item in
                    [
                        item.text("name"), item.digits("version"), ObjectsCommand.count("size", of: item),
                        item.text("contentType"),
                    ]
                        + ["createdAt", "expiresAt"].map { TerminalText.timestamp(item.text($0)) } + [
                            item.text("tenantId")
                        ]
                }
            )
            try await self.common.perform { session in
                let address = try ObjectsCommand.address(self.collection, needsName: false, in: session)
                var search = ObjectsCommand.search("objects", sortedBy: "name", in: session)
                search.filter["collection"] = .string(address.collection)
                search.filter["isLatest"] = self.showsVersions ? nil : .bool(true)
                let prefix = address.name.map { "*?\\".contains($0) ? "\\\($0)" : String($0) }.joined()
                search.filter["name"] = prefix.isEmpty ? nil : JSONValue(members: ["$like": .string(prefix + "*")])
                try await session.list(search, options: self.list, format: format)
            }
        }
    }

    struct Query: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "query",
            abstract: "Find JSON objects by the indexed fields of their collection.",
            discussion: """
                Example:
                  thalweg objects query orders --filter '{"total": {"$gt": 100}}' --sort total
                """
        )

        @Argument(help: "The collection.")
        var collection: String

        @Option(help: ArgumentHelp(#"Like {"customer.id": 7, "total": {"$gte": 100}}."#, valueName: "json"))
        var filter = "{}"

        @Option(help: ArgumentHelp("Order by this field.", valueName: "path"))
        var sort: String?

        @Flag(name: .customLong("descending"), help: "Sort in descending order.")
        var isDescending = false

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            let format = ListFormat(
                emptyText: "no object matches",
                columns: [.key("NAME"), .number("VERSION"), .message("VALUE")],
                cells: { [$0.text("name"), $0.digits("version"), $0.member("value")?.compactText ?? ""] }
            )
            try await self.common.perform { session in
                let path = "/collections/" + self.collection.percentEncoded
                var search = SearchRequest(
                    collection: path,
                    subject: "objects",
                    sortField: self.sort,
                    root: APIRequest.ownRoot
                )
                (search.isDescending, search.tenantID) = (self.isDescending, session.connection.tenant)
                // With 256 KiB in each item, a page stays below the client's limit on responses.
                search.itemsAtOnce = 200
                for member in try JSONText.object(Array(self.filter.utf8), from: "--filter").objectValue?.members ?? []
                {
                    search.filter[member.key] = member.value
                }
                try await session.list(search, options: self.list, format: format)
            }
        }
    }

    struct Configure: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "configure",
            abstract: "Create a collection, or change the settings that you name.",
            discussion: """
                Examples:
                  thalweg objects configure orders --index customer.id --keep-versions 5
                  thalweg objects configure customers --type customer
                """
        )

        @Argument(help: "The collection.")
        var collection: String

        @Option(help: ArgumentHelp("A field to index for queries, like customer.id; up to 8.", valueName: "path"))
        var index: [String] = []

        @Option(
            help: ArgumentHelp(
                "Versions to keep of each object, with the latest: 1 to 100; at first 10.",
                valueName: "count"
            )
        )
        var keepVersions: Int?

        @Option(
            help: ArgumentHelp("Delete new objects after this time.", valueName: "duration"),
            transform: DurationArgument.lifetime
        )
        var timeToLive: DurationArgument?

        @Option(
            help: ArgumentHelp(
                "The data type that new versions must fit, like customer or customer@3.",
                valueName: "name"
            )
        )
        var type: String?

        @Option(
            help: ArgumentHelp(
                "Reset a setting: index, keep-versions, time-to-live or type. Repeatable.",
                valueName: "option"
            )
        )
        var unset: [String] = []

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let given = CollectionSettingsRequest(
                    indexes: self.index.isEmpty ? nil : self.index,
                    keepVersions: self.keepVersions.map { Int64($0) },
                    timeToLive: self.timeToLive?.milliseconds,
                    type: self.type
                )
                var body = JSONFields(given)
                let address = ObjectAddress(collection: self.collection, tenantID: session.connection.tenant)
                let settings = [
                    ("index", "indexes"), ("keep-versions", "keepVersions"), ("time-to-live", "timeToLive"),
                    ("type", "type"),
                ]
                try JSONFields.check(unset: self.unset, among: settings.map(\.0))
                try body.keep(settings, of: try await session.stored(address.request(.get)), unset: self.unset)
                try await session.change(
                    address.request(.put, body: body),
                    saying: "collection \(self.collection) saved"
                )
            }
        }
    }
}
