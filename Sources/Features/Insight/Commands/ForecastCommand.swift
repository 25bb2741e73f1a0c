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
            let forecast = answer.read(as: InstanceForecast.self)
            try session.show(answer) { Self.lines(of: forecast) + (forecast.accuracy?.lines ?? []) }
        }
    }

    private static func lines(of forecast: InstanceForecast) -> [String] {
        guard forecast.state == "ACTIVE" else {
            return [TerminalText.sanitized("No forecast: the instance is \(forecast.state.lowercased()).")]
        }
        guard let completion = forecast.completion else {
            return ["No forecast yet: too few instances of this version have completed."]
        }
        let times = [completion.earliest, completion.latest, completion.likely].map { TerminalText.timestamp($0) }
        let range = "between \(times[0]) and \(times[1]), most likely \(times[2])."
        guard completion.isOverdue else { return ["Expected to complete \(range)"] }
        return ["It has waited longer than nearly all before it.", "If it moves on now, it should complete \(range)"]
    }
}
