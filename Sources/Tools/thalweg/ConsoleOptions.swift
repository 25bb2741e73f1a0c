import ArgumentParser
import Fleet
import HTTPAPI

/// What the console shows of this cluster.
struct ConsoleOptions: ParsableArguments {
    private static let colours = ClusterColour.allCases.map(\.rawValue).joined(separator: ", ")

    @Option(help: ArgumentHelp("What the console calls this cluster, like 'Production'.", valueName: "name"))
    var consoleName: String?

    @Option(help: ArgumentHelp("Its colour there: \(Self.colours).", valueName: "colour"))
    var consoleColour: String?

    @Option(
        help: ArgumentHelp(
            "Where browsers reach another node of this cluster; repeatable. Pages go on there if this one is lost.",
            valueName: "url"
        )
    )
    var consoleUrl: [String] = []

    func validate() throws {
        if let consoleName, !(1...60).contains(consoleName.count) {
            throw ValidationError("Expected a --console-name of 1 to 60 characters, but got \(consoleName.count).")
        }
        if let consoleColour, ClusterColour(rawValue: consoleColour) == nil {
            throw ValidationError("Expected one of \(Self.colours) for --console-colour, but got '\(consoleColour)'.")
        }
        if let wrong = consoleUrl.first(where: { Origin($0) == nil }) {
            throw ValidationError("Expected an address like https://thalweg.example.com:8080, but got '\(wrong)'.")
        }
    }

    func configure(_ api: inout HTTPAPIConfiguration) {
        (api.console.name, api.console.colour) = (consoleName, consoleColour)
        api.console.addresses = consoleUrl.compactMap(Origin.init).map(\.description)
    }
}
