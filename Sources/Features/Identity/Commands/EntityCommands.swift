import CommandLineClient
import CommandParsing
import JSON

/// Users, roles, groups, tenants or mapping rules: their commands differ only in these words.
protocol EntityFamily: Noun {
    static var noun: String { get }
    /// In paths.
    static var collection: String { get }
    /// The property that has the id.
    static var idName: String { get }
    static var format: ListFormat { get }
}

extension EntityFamily {
    static var lookup: ItemLookup {
        let search = SearchRequest(collection: "/\(Self.collection)", subject: "\(Self.noun)s")
        return ItemLookup(Self.noun, example: Self.noun == "user" ? "grace" : "sales", in: search, by: Self.idName)
    }

    static var format: ListFormat {
        ListFormat(none: "no \(Self.collection)", ["ID": Self.idName, "NAME": "name", "DESCRIPTION": "description"])
    }
}

struct RolesCommand: AsyncParsableCommand, EntityFamily {
    static let (noun, collection, idName) = ("role", "roles", "roleId")
    static let configuration = CommandConfiguration(
        commandName: "roles",
        abstract: "List, create and delete roles, and manage their members.",
        discussion: """
            Examples:
              thalweg roles list
              thalweg roles add operator --user ada
            """,
        subcommands: Members.commands(of: Self.self)
    )
}

struct GroupsCommand: AsyncParsableCommand, EntityFamily {
    static let (noun, collection, idName) = ("group", "groups", "groupId")
    static let configuration = CommandConfiguration(
        commandName: "groups",
        abstract: "List, create and delete user groups, and manage their members.",
        discussion: """
            Examples:
              thalweg groups create sales
              thalweg groups add sales --user ada
            """,
        subcommands: Members.commands(of: Self.self)
    )
}

struct TenantsCommand: AsyncParsableCommand, EntityFamily {
    static let (noun, collection, idName) = ("tenant", "tenants", "tenantId")
    static let configuration = CommandConfiguration(
        commandName: "tenants",
        abstract: "List, create and delete tenants, and set their members and quotas.",
        discussion: """
            Examples:
              thalweg tenants create shop
              thalweg tenants add shop --group sales
            """,
        subcommands: Members.commands(of: Self.self) + [Adopt.self, Quota.self]
    )

    struct Adopt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "adopt",
            abstract: "Create a tenant that gets the data which is left under its id, as after a deletion by mistake.",
            discussion: """
                Example:
                  thalweg tenants adopt shop
                """
        )

        @Argument(help: "The tenant's id.")
        var id: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            var body = JSONFields(texts: ["tenantId": self.id, "name": self.id])
            body["adoptData"] = .bool(true)
            let request = APIRequest(.post, "tenants", body: body, about: "tenant \(self.id)")
            try await self.common.perform { try await $0.change(request, saying: "created tenant \(self.id)") }
        }
    }

    struct Quota: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "quota",
            abstract: "Show or set a tenant's quotas.",
            discussion: """
                Example:
                  thalweg tenants quota shop --running-instances 10000
                """
        )

        @Argument(help: "The tenant's id.")
        var id: String

        @Option(help: ArgumentHelp("The request rate limit on each node; 0 for no limit.", valueName: "number"))
        var requestsPerSecond: Int?

        @Option(help: ArgumentHelp("Instances that may run at once; 0 for no limit.", valueName: "number"))
        var runningInstances: Int?

        @Option(help: ArgumentHelp("Variables, waiting messages and files; 0 for no limit.", valueName: "bytes"))
        var storedBytes: Int?

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                func request(_ method: APIRequest.Method, _ body: JSONFields?) -> APIRequest {
                    APIRequest(
                        method,
                        "tenants",
                        id,
                        "quota",
                        root: APIRequest.ownRoot,
                        body: body,
                        about: "tenant \(id)"
                    )
                }
                let wanted = [
                    ("requestsPerSecond", self.requestsPerSecond), ("runningInstances", self.runningInstances),
                    ("storedBytes", self.storedBytes),
                ]
                var quota = try await session.connection.send(request(.get, nil))
                if wanted.contains(where: { $0.1 != nil }) {
                    var body = JSONFields()
                    for (name, limit) in wanted {
                        body[name] = limit.map { $0 == 0 ? .null : .integer($0) } ?? quota.member(name)
                    }
                    try await session.connection.send(request(.put, body))
                    quota = try await session.connection.send(request(.get, nil))
                }
                func line(_ title: String, _ limit: Int64?, used: Int64? = nil) -> String {
                    "\(title): \(limit?.description ?? "no limit")" + (used.map { " (now \($0))" } ?? "")
                }
                try session.show(quota) {
                    let report = quota.read(as: QuotaReport.self)
                    return [
                        line("requests a second on each node", report.requestsPerSecond),
                        line("running instances", report.runningInstances, used: report.usage?.runningInstances),
                        line("stored bytes", report.storedBytes, used: report.usage?.storedBytes),
                    ]
                }
            }
        }
    }
}

struct MappingRulesCommand: AsyncParsableCommand, EntityFamily {
    static let (noun, collection, idName) = ("mapping rule", "mapping-rules", "mappingRuleId")
    static let format = ListFormat(
        none: "no mapping rules",
        ["ID": idName, "CLAIM": "claimName", "VALUE": "claimValue"]
    )
    static let configuration = CommandConfiguration(
        commandName: "mapping-rules",
        abstract: "Manage mapping rules, which grant roles by the claims of OIDC tokens.",
        discussion: """
            Example:
              thalweg mapping-rules create on-call --claim groups --value sre
            """,
        subcommands: [EntityList<Self>.self, ShowCommand<Self>.self, Create.self, EntityDelete<Self>.self]
    )

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a mapping rule.",
            discussion: """
                Example:
                  thalweg mapping-rules create on-call --claim groups --value sre
                  thalweg roles add operator --mapping-rule on-call
                """
        )

        @Argument(help: "The new id.")
        var id: String

        @Option(help: "The claim's name, or a path like realm_access.roles.")
        var claim: String

        @Option(help: "The value that the claim must equal or contain.")
        var value: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            let body = JSONFields(texts: ["mappingRuleId": id, "name": id, "claimName": claim, "claimValue": value])
            let request = APIRequest(.post, "mapping-rules", body: body, about: "mapping rule \(id)")
            try await self.common.perform { try await $0.change(request, saying: "created mapping rule \(id)") }
        }
    }
}

struct EntityList<Family: EntityFamily>: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        .init(
            commandName: "list",
            abstract: "List the \(Family.noun)s.",
            discussion: """
                Example:
                  thalweg \(Family.collection) list
                """
        )
    }

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        let search = SearchRequest(
            collection: "/\(Family.collection)",
            subject: "\(Family.noun)s",
            sortField: Family.idName
        )
        try await self.common.perform { try await $0.list(search, options: self.list, format: Family.format) }
    }
}

struct EntityCreate<Family: EntityFamily>: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        .init(
            commandName: "create",
            abstract: "Create a \(Family.noun).",
            discussion: """
                Example:
                  thalweg \(Family.collection) create sales --name Sales
                """
        )
    }

    @Argument(help: "The new id.")
    var id: String

    @Option(help: "The display name. Default: the id.")
    var name: String?

    @Option(name: .customLong("description"), help: ArgumentHelp("A description.", valueName: "text"))
    var details: String?

    @OptionGroup var common: CommonOptions

    func run() async throws {
        let about = "\(Family.noun) \(self.id)"
        let body = JSONFields(texts: [
            Family.idName: self.id, "name": self.name ?? self.id, "description": self.details,
        ])
        let request = APIRequest(.post, Family.collection, body: body, about: about)
        try await self.common.perform { try await $0.change(request, saying: "created \(about)") }
    }
}

struct EntityDelete<Family: EntityFamily>: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        .init(
            commandName: "delete",
            abstract: "Delete a \(Family.noun), and the permissions that it has.",
            discussion: """
                Example:
                  thalweg \(Family.collection) delete sales
                """
        )
    }

    @Argument(help: "The id to delete.")
    var id: String

    @OptionGroup var common: CommonOptions

    func run() async throws {
        let about = "\(Family.noun) \(self.id)"
        let request = APIRequest(.delete, Family.collection, self.id, about: about)
        try await self.common.perform { try await $0.change(request, saying: "deleted \(about)") }
    }
}

/// Names those who become members or get permissions.
struct Members: ParsableArguments {
    /// With the kinds that a group can have first, then those that a role can have too.
    fileprivate static let kinds: [(noun: String, idName: String)] = [
        ("user", "username"), ("client", "clientId"), ("mapping-rule", "mappingRuleId"),
        ("group", "groupId"), ("role", "roleId"),
    ]

    @Option(help: ArgumentHelp("A user.", valueName: "name"))
    var user: [String] = []

    @Option(help: ArgumentHelp("A client of the identity provider.", valueName: "id"))
    var client: [String] = []

    @Option(help: ArgumentHelp("Everyone that this mapping rule matches.", valueName: "id"))
    var mappingRule: [String] = []

    @Option(help: ArgumentHelp("Everybody in this group.", valueName: "id"))
    var group: [String] = []

    @Option(help: ArgumentHelp("Everybody with this role.", valueName: "id"))
    var role: [String] = []

    var all: [(noun: String, id: String)] {
        zip(Self.kinds, [user, client, mappingRule, group, role]).flatMap { kind, ids in ids.map { (kind.noun, $0) } }
    }

    func validate() throws {
        guard self.all.isEmpty else { return }
        throw ValidationError("No member was given. Pass --user, --client, --mapping-rule, --group or --role.")
    }

    fileprivate static func commands<Family: EntityFamily>(of: Family.Type) -> [any ParsableCommand.Type] {
        [
            EntityList<Family>.self, ShowCommand<Family>.self, EntityCreate<Family>.self, EntityDelete<Family>.self,
            MemberList<Family>.self,
            MemberAdd<Family>.self, MemberRemove<Family>.self,
        ]
    }

    fileprivate func send(_ method: APIRequest.Method, to noun: String, _ id: String, in session: Session) async throws
    {
        for (kind, member) in self.all {
            let request = APIRequest(method, "\(noun)s", id, "\(kind)s", member, about: "\(noun) \(id)")
            let text = method == .put ? "added \(kind) \(member) to" : "removed \(kind) \(member) from"
            do {
                try await session.change(request, saying: "\(text) \(noun) \(id)")
            } catch let failure as ClientFailure
                where failure.status == 409 && id == "<default>" && failure.message.contains("already")
            {
                // The cluster adds its runners' account by itself, and scripts for earlier releases still do.
                let result = "\(kind) \(member) is in \(noun) \(id) already"
                try session.show(JSONFields(texts: ["result": result]).value) { [TerminalText.sanitized(result)] }
            }
        }
    }
}

private struct MemberAdd<Family: EntityFamily>: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        .init(
            commandName: "add",
            abstract: "Add members to a \(Family.noun).",
            discussion: """
                Example:
                  thalweg \(Family.collection) add sales --user ada
                """
        )
    }

    @Argument(help: "The id of the role, group or tenant.")
    var id: String

    @OptionGroup var members: Members
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { try await self.members.send(.put, to: Family.noun, self.id, in: $0) }
    }
}

private struct MemberRemove<Family: EntityFamily>: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        .init(
            commandName: "remove",
            abstract: "Remove members from a \(Family.noun).",
            discussion: """
                Example:
                  thalweg \(Family.collection) remove sales --user ada
                """
        )
    }

    @Argument(help: "The id of the role, group or tenant.")
    var id: String

    @OptionGroup var members: Members
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { try await self.members.send(.delete, to: Family.noun, self.id, in: $0) }
    }
}

private struct MemberList<Family: EntityFamily>: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        .init(
            commandName: "members",
            abstract: "List the direct members of a \(Family.noun).",
            discussion: """
                Example:
                  thalweg \(Family.collection) members sales
                """
        )
    }

    @Argument(help: "The id of the role, group or tenant.")
    var id: String

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform(watch) { session in
            let about = "\(Family.noun) \(self.id)"
            let own = APIRequest(.get, Family.collection, self.id, about: about)
            try await session.connection.send(own)
            for (noun, idName) in Members.kinds.prefix(while: { $0.noun != Family.noun }) {
                let search = SearchRequest(collection: "\(own.path)/\(noun)s", subject: about, sortField: idName)
                let page = try await session.connection.items(of: search, limit: nil)
                for id in page.items.map({ $0.text(idName) }) {
                    try session.show(JSONFields(texts: [idName: id]).value) {
                        [TerminalText.sanitized("\(noun) \(id)")]
                    }
                }
            }
        }
    }
}
