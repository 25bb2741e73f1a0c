import CommandLineClient
package import CommandParsing
import JSON

package struct ForecastCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "forecast",
        abstract: "Show when a running instance is expected to complete.",
        discussion: """
            The range covers 80 % of the completed instances that waited at the same point at least as long.

            Example:
              thalweg forecast 2251799813685249
            """
    )

    @Argument(help: "The key of the process instance.", transform: { try KeyArgument.argument($0) })
    var key: KeyArgument

    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await common.perform { session in
            let (root, subject) = (APIRequest.ownRoot, "process instance \(key)")
            let request = APIRequest(.get, "process-instances", key.text, "forecast", root: root, about: subject)
            let answer = try await session.connection.send(request)
            try session.show(answer) { Self.lines(of: answer) + (answer.member("accuracy")?.accuracyLines ?? []) }
        }
    }

    private static func lines(of answer: JSONValue) -> [String] {
        guard answer.text("state") == "ACTIVE" else {
            return [TerminalText.sanitized("No forecast: the instance is \(answer.text("state").lowercased()).")]
        }
        guard let completion = answer.member("completion") else {
            return ["No forecast yet: too few instances of this version have completed."]
        }
        let times = ["earliest", "latest", "likely"].map { TerminalText.timestamp(completion.text($0)) }
        let range = "between \(times[0]) and \(times[1]), most likely \(times[2])."
        guard completion.member("isOverdue")?.boolValue == true else { return ["Expected to complete \(range)"] }
        return ["It has waited longer than nearly all before it.", "If it moves on now, it should complete \(range)"]
    }
}
