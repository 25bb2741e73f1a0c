package import CommandLineClient
package import CommandParsing
import JSON

package struct ServicesCommand: AsyncParsableCommand, Noun {
    package static let configuration = CommandConfiguration(
        commandName: "services",
        abstract: "List services and their providers, try a selection rule, and show bindings.",
        discussion: """
            A service is described in a file named NAME.service.yaml, which "thalweg deploy" deploys.

            Examples:
              thalweg services
              thalweg services select restaurant --rule 'services[seats >= 80]'
            """,
        subcommands: [
            ListServicesCommand.self, ShowCommand<Self>.self, SelectServiceCommand.self, BindingsCommand.self,
        ],
        defaultSubcommand: ListServicesCommand.self
    )

    package static let lookup = ItemLookup("service", example: "restaurant") { name, session in
        let body = JSONFields(ServiceListingRequest(service: name, tenantID: session.connection.tenant))
        let request = APIRequest(.post, "services", "listing", root: APIRequest.ownRoot, body: body, about: "services")
        let items = try SearchPage(try await session.connection.send(request)).items
        // Several descriptions may offer one service.
        return items.first { $0.read(as: ListedService.self).description == name }
            ?? (items.count > 1 ? .array(items) : items.first)
    }

    package init() {}
}

struct ListServicesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the providers of all services, or of one.",
        discussion: """
            Shows the latest version of each description. KEY is what "thalweg delete" takes to delete that version.

            Examples:
              thalweg services list
              thalweg services list restaurant

            With --json each description is one line of JSON.
            """
    )

    @Argument(help: "Name of a service or of a description.")
    var service: String?

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform(self.watch) { session in
            var items: [JSONValue] = []
            var after: String?
            repeat {
                let body = JSONFields(
                    ServiceListingRequest(service: self.service, after: after, tenantID: session.connection.tenant)
                )
                let page = try await session.connection.send(
                    APIRequest(.post, "services", "listing", root: APIRequest.ownRoot, body: body, about: "services")
                )
                items += page.member("items")?.arrayValue ?? []
                after = page.read(as: ServiceListing.self).next
            } while after != nil
            if session.isJSON { return try Console.lines(items.map(\.compactText)) }
            if items.isEmpty {
                return Console.note("no services are deployed" + (self.service == nil ? "" : " by that name"))
            }
            let services = items.map { $0.read(as: ListedService.self) }
            try Console.lines(Self.table(services).lines(fitting: session.terminal.width))
            for provider in services.flatMap(\.providers) {
                guard let note = provider.healthNote, !note.isEmpty else { continue }
                Console.note(TerminalText.sanitized("\(provider.name): \(note)"))
            }
        }
    }

    private static func table(_ items: [ListedService]) -> Table {
        var table = Table([
            .text("SERVICE"), .text("DESCRIPTION"), .number("VERSION"), .text("PROVIDER"), .number("PRIORITY"),
            .number("PRICE"), .text("HEALTH"), .text("CALLS").dropped(2), .key("KEY").dropped(1),
        ])
        for item in items {
            let head = [item.service, item.description, String(item.version)]
            if item.providers.isEmpty { table.append(head + ["", "", "", "", "", item.resourceKey]) }
            for provider in item.providers {
                let health = (provider.healthNote ?? "").isEmpty ? "healthy" : "unknown"
                let cells: [String] = [
                    provider.name, String(provider.priority), provider.price.isNull ? "" : provider.price.compactText,
                    provider.isHealthy ? health : "unhealthy", "\(provider.protocolName) \(provider.target)",
                    item.resourceKey,
                ]
                table.append(head + cells)
            }
        }
        return table
    }
}

struct SelectServiceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "select",
        abstract: "Try a selection rule without running anything.",
        discussion: """
            Prints the candidates, and why the first one wins. If no provider qualifies, the exit code is 1.

            Examples:
              thalweg services select restaurant --rule 'services[seats >= guests]' --variables '{"guests": 80}'
              thalweg services select --process award_ceremony --node reserve_restaurant --variables @case.json

            With --json the server's response is printed as one JSON document.
            """
    )

    @Argument(help: "Name of the service. With --node, that of the node unless given.")
    var service: String?

    @Option(help: "A FEEL expression that picks from the list 'services'.")
    var rule: String?

    @Option(help: ArgumentHelp("A deployed decision that picks, instead of a rule.", valueName: "id"))
    var decision: String?

    @Option(help: ArgumentHelp("With --node: the process, whose latest version is used.", valueName: "id"))
    var process: String?

    @Option(help: ArgumentHelp("A service node whose service, requirements and rule are tried.", valueName: "id"))
    var node: String?

    @OptionGroup var variables: VariablesOption

    @OptionGroup var common: CommonOptions

    func validate() throws {
        guard (self.process == nil) == (self.node == nil), self.service != nil || self.node != nil else {
            throw ValidationError("Name a service, or give both --process and --node.")
        }
    }

    func run() async throws {
        try await self.common.perform { session in
            let request = ProviderSelectionRequest(
                variables: try self.variables.load(),
                tenantID: session.connection.tenant,
                service: self.service,
                rule: self.rule,
                decisionID: self.decision,
                processID: self.process,
                elementID: self.node
            )
            let body = JSONFields(request)
            let answer = try await session.connection.send(
                APIRequest(.post, "services", "selection", root: APIRequest.ownRoot, body: body, about: "the selection")
            )
            let result = answer.read(as: ProviderSelectionResult.self)
            try session.show(answer) { Self.lines(result, width: session.terminal.width) }
            if result.provider == nil { throw ClientFailure.refused(result.reason) }
        }
    }

    private static func lines(_ result: ProviderSelectionResult, width: Int?) -> [String] {
        var table = Table([
            .text("PROVIDER"), .text("VERDICT"), .number("PRIORITY"), .number("PRICE"), .text("DESCRIPTION").dropped(1),
        ])
        for item in result.candidates {
            table.append([
                item.provider, item.verdict.lowercased(), String(item.priority),
                item.price.isNull ? "" : item.price.compactText, item.description,
            ])
        }
        guard let winner = result.provider else { return table.lines(fitting: width) }
        return table.lines(fitting: width) + ["", TerminalText.sanitized("\(winner): \(result.reason)")]
    }
}

struct BindingsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bindings",
        abstract: "List the providers that service nodes have bound, and why.",
        discussion: """
            Example:
              thalweg services bindings 2251799813685249

            With --json each binding is one line of JSON, with its candidates.
            """
    )

    @Argument(help: "Key of a process instance. Without it, the bindings of all are listed, newest first.")
    var key: Int64?

    @OptionGroup var list: ListOptions

    @OptionGroup var common: CommonOptions

    private static let format = ListFormat(
        emptyText: "no bindings",
        columns: [.text("NODE"), .text("PROVIDER"), .text("STATE"), .text("WHY").dropped(1)],
        cells: { item in
            let why = item.member("note")?.stringValue ?? item.text("reason")
            return [item.text("elementId"), item.text("provider"), item.text("state"), why]
        }
    )

    func run() async throws {
        try await self.common.perform { session in
            var search = SearchRequest(
                collection: "/service-bindings",
                subject: "bindings",
                sortField: "bindingKey",
                isDescending: self.key == nil
            )
            search.root = APIRequest.ownRoot
            search.filter["processInstanceKey"] = self.key.map { .string(String($0)) }
            search.filtersByTenant = true
            try await session.list(search, options: self.list, format: Self.format)
        }
    }
}
