import BPMNModel
import BPMNParsing
import BuiltInJobs
import Bundles
import CommandLineClient
import CommandParsing
import JSON
import ProcessesFeature

struct BundleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bundles",
        abstract: "List, check, run and show bundles of jobs.",
        discussion: """
            A bundle is a file named NAME.bundle.yaml. Once deployed, it is an ordinary process: "thalweg start", \
            "instances", "incidents" and "processes" work on it.

            Examples:
              thalweg bundles
              thalweg bundles lint nightly.bundle.yaml
              thalweg bundles run nightly.bundle.yaml
            """,
        subcommands: [
            BundleListCommand.self, BundleLintCommand.self, BundleRunCommand.self, BundleRetryCommand.self,
            BundleRerunCommand.self, BundleShowCommand.self, BundleSchemaCommand.self,
        ],
        defaultSubcommand: BundleListCommand.self,
        aliases: ["bundle"]
    )

    /// The path of a bundle's file, as an argument.
    @Sendable
    static func file(_ path: String) throws -> String {
        guard BundleFile.isNamed(path) else {
            throw ValidationError("A bundle's file name must end in .bundle.yaml. Rename the file.")
        }
        return path
    }

    static func read(_ path: String) throws(ClientFailure) -> [UInt8] {
        try FileContents.resource(at: path)
    }

    static func compile(_ path: String) throws(ClientFailure) -> CompiledBundle {
        try Self.compile(try Self.read(path), named: path)
    }

    static func compile(_ file: [UInt8], named path: String) throws(ClientFailure) -> CompiledBundle {
        do {
            return try CompiledBundle.compile(file, fileName: path, jobs: BuiltInJobs.declarations)
        } catch {
            throw .refused(error.description)
        }
    }

    /// - Parameter version: nil for the latest.
    static func definition(of name: String, _ version: Int? = nil, in session: Session) async throws -> JSONValue {
        var search = SearchRequest(collection: "/process-definitions", subject: "processes")
        search.filter["processDefinitionId"] = .string(name)
        search.filter["version"] = version.map { .integer($0) }
        if version == nil { search.filter["isLatestVersion"] = .bool(true) }
        let subject = "bundle \(name)" + (version.map { ", version \($0)," } ?? "")
        guard let item = try SearchPage(try await session.connection.send(search.page(limit: 1))).items.first else {
            throw ClientFailure.refused("\(subject) was not found; 'thalweg bundles' lists what is deployed")
        }
        return item
    }

    /// The file of a deployed bundle, or its model.
    static func deployed(_ name: String, _ version: Int? = nil, asModel: Bool = false, in session: Session) async throws
        -> [UInt8]
    {
        let key = try await Self.definition(of: name, version, in: session).text("processDefinitionKey")
        let subject = "bundle \(name)"
        let request =
            asModel
            ? APIRequest(method: .get, path: "/process-definitions/\(key)/xml", subject: subject)
            : APIRequest(method: .get, root: APIRequest.ownRoot, path: "/bundles/\(key)/source", subject: subject)
        return try await session.connection.response(to: request).body
    }
}

struct BundleListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the latest version of each deployed bundle.",
        discussion: """
            Example:
              thalweg bundles list
            """
    )

    static var search: SearchRequest {
        var search = SearchRequest(
            collection: "/process-definitions",
            subject: "bundles",
            sortField: "processDefinitionId"
        )
        search.filter["isLatestVersion"] = .bool(true)
        search.filter["resourceName"] = JSONFields(texts: ["$like": "*.bundle.y*ml"]).value
        return search
    }

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    private static let format = ListFormat(
        emptyText: "no bundles",
        columns: [.text("BUNDLE"), .text("TITLE").dropped(1), .number("VERSION"), .key("KEY")],
        cells: {
            [$0.text("processDefinitionId"), $0.text("name"), $0.digits("version"), $0.text("processDefinitionKey")]
        }
    )

    func run() async throws {
        try await self.common.perform { try await $0.list(Self.search, options: self.list, format: Self.format) }
    }
}

struct BundleLintCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lint",
        abstract: "Check bundles without a server, as \"thalweg lint\" does.",
        discussion: """
            Each finding is one line with file, line, step and reason. The exit code is 1 if there is any.

            Example:
              thalweg bundles lint nightly.bundle.yaml
            """
    )

    @Argument(help: ArgumentHelp("Bundles.", valueName: "file"), completion: .file(), transform: BundleCommand.file)
    var files: [String]

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    @OptionGroup var strict: StrictOption

    func run() throws { try LintCommand.check(self.files, isJSON: self.isJSON, isStrict: self.strict.isOn) }
}

struct BundleShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Print a deployed bundle, or the BPMN model of a bundle.",
        discussion: """
            With a name, it prints the file as it was deployed. With a file, it prints the model that the file \
            compiles to, and needs no server.

            Examples:
              thalweg bundles show nightly --version 3 | diff - nightly.bundle.yaml
              thalweg bundles show nightly --bpmn
              thalweg bundles show nightly.bundle.yaml > nightly.bpmn
            """
    )

    @Argument(help: ArgumentHelp("The name of a deployed bundle, or a file.", valueName: "bundle"), completion: .file())
    var bundle: String

    @Option(help: "Version of the deployed bundle. Default: the latest.")
    var version: Int?

    @Flag(name: .customLong("bpmn"), help: "Print the model instead of the file.")
    var isModel = false

    @OptionGroup var common: CommonOptions

    func run() async throws {
        if BundleFile.isNamed(self.bundle) {
            return try ClientCommands.readingFiles(isJSON: self.common.isJSON) {
                try Console.file(BundleCommand.compile(self.bundle).model)
            }
        }
        try await self.common.perform { session in
            let file = try await BundleCommand.deployed(self.bundle, self.version, asModel: self.isModel, in: session)
            try Console.file(file)
        }
    }
}

struct BundleSchemaCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schema",
        abstract: "Print the JSON Schema of bundles, for editors.",
        discussion: """
            Example:
              thalweg bundles schema > bundle.schema.json
            """
    )

    func run() throws {
        try ClientCommands.readingFiles(isJSON: false) {
            try Console.file(BundleSchema.text(jobs: BuiltInJobs.declarations))
        }
    }
}
