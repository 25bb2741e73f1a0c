import Basics
import CommandLineClient
package import CommandParsing
import JSON
import JSONSchema
import ProcessKit

/// `types`: reads and tests data types. `deploy` deploys them.
package struct TypesCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "types",
        abstract: "List data types, check values, and test new versions.",
        discussion: """
            A data type is a JSON Schema that was deployed as NAME.schema.json.

            Examples:
              thalweg deploy customer.schema.json
              thalweg types impact customer.schema.json
            """,
        subcommands: [List.self, Show.self, Validate.self, Impact.self],
        defaultSubcommand: List.self
    )

    package init() {}

    /// - Parameter path: `-` for standard input.
    static func json(in path: String) throws(ClientFailure) -> JSONValue {
        let limit = FileContents.deploymentBytesLimit
        let bytes =
            path == "-" ? try FileContents.readStandardInput(limit: limit) : try FileContents.read(path, limit: limit)
        do {
            let text = try TextFile.utf8(bytes, named: path)
            return try JSONParser.parse(text.starts(with: [0xEF, 0xBB, 0xBF]) ? Array(text.dropFirst(3)) : text)
        } catch let error as TextFile.Failure {
            throw .usage(error.description)
        } catch {
            throw .usage("\(path) is not valid JSON: \(error)")
        }
    }

    static func line(_ violation: DataTypeViolation) -> String {
        let pointer = violation.pointer
        return TerminalText.sanitized("\(pointer.isEmpty ? "the value" : pointer) \(violation.message)")
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the latest version of each data type.",
            discussion: "Example:\n  thalweg types list\n\nWith --json each type is one line of JSON."
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform(self.watch) { session in
                let request = session.request(.get, path: "/types", nil, about: "the data types")
                let items = try await session.connection.send(request).member("items")?.arrayValue ?? []
                guard !session.isJSON else { return try Console.lines(items.map(\.compactText)) }
                var table = Table([.text("NAME"), .number("VERSION"), .key("KEY")])
                for item in items.map({ $0.read(as: ListedDataType.self) }) {
                    table.append([item.name, String(item.version), item.resourceKey])
                }
                if items.isEmpty { Console.note("no data types are deployed") }
                try Console.lines(table.lines(fitting: session.terminal.width))
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Print the schema of a data type.",
            discussion: "Example:\n  thalweg types show customer@2"
        )

        @Argument(help: "The type, like customer or customer@3.")
        var name: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let request = session.request(
                    .get,
                    path: "/types/" + self.name.percentEncoded,
                    nil,
                    about: "the data type"
                )
                let type = try await session.connection.send(request)
                try session.show(type) {
                    String(decoding: type.read(as: DataTypeVersion.self).schema.serializedPretty(), as: UTF8.self)
                        .split(separator: "\n").map { TerminalText.sanitized(String($0)) }
                }
            }
        }
    }

    struct Validate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "validate",
            abstract: "Check a JSON file against a data type.",
            discussion: """
                The exit code is 1 if the value does not fit.

                Example:
                  thalweg types validate customer ada.json
                """
        )

        @Argument(help: "The type, like customer or customer@3.")
        var name: String

        @Argument(help: "The file with the value, or - for standard input.", completion: .file())
        var file: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let body = JSONValue(members: ["value": try TypesCommand.json(in: self.file)])
                let path = "/types/\(self.name.percentEncoded)/validation"
                let result = try await session.connection.send(
                    session.request(.post, path: path, body, about: "the data type")
                )
                let errors = result.read(as: DataTypeValidation.self).errors
                try session.show(result) { errors.isEmpty ? ["the value fits"] : errors.map(TypesCommand.line) }
                if !errors.isEmpty { throw ExitCode(ClientFailure.Code.refused.rawValue) }
            }
        }
    }

    struct Impact: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "impact",
            abstract: "Test a new version of a data type without deploying it.",
            discussion: """
                Shows whether it is backward compatible, who uses the type, and which variables of running instances \
                and which objects would not fit. The exit code is 1 if it is not compatible or a value would not fit.

                Example:
                  thalweg types impact customer.schema.json
                """
        )

        @Argument(help: "The new version, in a file named NAME.schema.json.", completion: .file())
        var file: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                guard let name = TypeName(fileName: String(self.file.split(separator: "/").last ?? "")) else {
                    throw ClientFailure.usage(
                        "The file's name says which type it is. Name it like customer.schema.json"
                    )
                }
                let body = JSONValue(members: ["schema": try TypesCommand.json(in: self.file)])
                var draft = session.request(.post, path: "/types/\(name)/impact", body, about: "the impact test")
                draft.timeout = .seconds(1_800)
                let request = draft
                let report = try await session.withProgress({ "testing" }) {
                    try await session.connection.send(request)
                }
                try session.show(report) { ImpactReport(report).lines(width: session.terminal.width) }
                if report.read(as: DataTypeImpact.self).isBreaking {
                    throw ExitCode(ClientFailure.Code.refused.rawValue)
                }
            }
        }
    }
}
