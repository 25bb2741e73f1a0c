package import CommandParsing
package import JSON

/// Where variables come from: JSON on the command line, a file, or standard input.
package enum VariablesSource: Equatable, Sendable, ExpressibleByArgument {
    case inline(String)
    case file(String)
    case standardInput

    package init(argument: String) {
        if argument == "-" {
            self = .standardInput
        } else if argument.hasPrefix("@") {
            self = .file(String(argument.dropFirst()))
        } else {
            self = .inline(argument)
        }
    }

    /// Reads and checks the JSON object.
    package func load() throws(ClientFailure) -> JSONValue {
        let limit = FileContents.variablesBytesLimit
        switch self {
        case .inline(let text): return try JSONText.object(Array(text.utf8), from: "the variables")
        case .file(let path): return try JSONText.object(FileContents.read(path, limit: limit), from: path)
        case .standardInput:
            return try JSONText.object(FileContents.readStandardInput(limit: limit), from: "standard input")
        }
    }
}

/// `--variables`, for the commands that send some.
package struct VariablesOption: ParsableArguments {
    @Option(
        name: .customLong("variables"),
        help: ArgumentHelp("Variables: a JSON object, @FILE, or - for standard input.", valueName: "json")
    )
    package var source: VariablesSource?

    package init() {}

    /// The variables, or nil when none are given.
    package func load() throws(ClientFailure) -> JSONValue? {
        try self.source?.load()
    }
}
