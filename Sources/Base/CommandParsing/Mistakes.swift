/// The errors that a command's arguments can have, in words.
struct Mistakes {
    /// A name is suggested if fewer edits than this turn the typed name into it.
    private static let suggestionLimit = 4

    let command: CommandPath

    func missing(_ parameter: Parameter) -> CommandExit {
        error("Missing expected argument '\(parameter.synopsis)'", about: parameter, named: parameter.names.first)
    }

    func missingValue(of parameter: Parameter, named name: String) -> CommandExit {
        error("Missing value for '\(Self.label(parameter, named: name))'", about: parameter, named: name)
    }

    func invalidValue(_ value: String, of parameter: Parameter, named name: String?, reason: (any Error)?)
        -> CommandExit
    {
        var message = "The value '\(value)' is invalid for '\(Self.label(parameter, named: name))'"
        let choices = parameter.declaration.allValues.map { "'\($0)'" }
        if let reason {
            message += ": \(reason)"
        } else if let last = choices.last {
            let others = choices.dropLast().joined(separator: ", ")
            message += ". Please provide one of \(others.isEmpty ? last : "\(others) and \(last)")."
        }
        return error(message, about: parameter, named: name)
    }

    func valueOfFlag(_ name: String, value: String) -> CommandExit {
        CommandExit(
            wrongUsage: "The option '\(name)' does not take any value, but '\(value)' was specified.",
            of: command
        )
    }

    func unknownOption(_ name: String) -> CommandExit { CommandExit(wrongUsage: unknown(name), of: command) }

    func optionAmongLetters(_ parameter: Parameter, named name: String, in word: String) -> CommandExit {
        let alternative = "Missing value for '\(Self.label(parameter, named: name))' in '\(word)'"
        return CommandExit(wrongUsage: "\(unknown(word))\n   or: \(alternative)", of: command)
    }

    func unexpected(_ values: [String]) -> CommandExit {
        let list = values.map { "'\($0)'" }.joined(separator: ", ")
        let message =
            values.count == 1 ? "Unexpected argument \(list)" : "\(values.count) unexpected arguments: \(list)"
        return CommandExit(wrongUsage: message, of: command)
    }

    private func error(_ message: String, about parameter: Parameter, named name: String?) -> CommandExit {
        let help = parameter.isShown ? "\(parameter.spelling(name: name))  \(parameter.abstract)" : nil
        return CommandExit(wrongUsage: message, help: help, of: command)
    }

    private static func label(_ parameter: Parameter, named name: String?) -> String {
        guard let name, !parameter.isShown else { return parameter.spelling(name: name) }
        return name
    }

    private func unknown(_ name: String) -> String {
        // A single letter is near to too many names.
        let known = name.count > 2 || name == "--" ? command.listedParameters().flatMap(\.names) : []
        let nearest = known.filter { $0.count > 2 && abs($0.count - name.count) < Self.suggestionLimit }
            .map { (name: $0, edits: Self.edits(from: name, to: $0)) }
            .filter { $0.edits < Self.suggestionLimit }
            .min { $0.edits < $1.edits }
        return "Unknown option '\(name)'" + (nearest.map { ". Did you mean '\($0.name)'?" } ?? "")
    }

    /// The Levenshtein distance.
    private static func edits(from source: String, to target: String) -> Int {
        var row = Array(0...target.count)
        for old in source {
            var next = [row[0] + 1]
            for (index, new) in target.enumerated() {
                next.append(min(row[index] + (old == new ? 0 : 1), row[index + 1] + 1, next[index] + 1))
            }
            row = next
        }
        return row[target.count]
    }
}
