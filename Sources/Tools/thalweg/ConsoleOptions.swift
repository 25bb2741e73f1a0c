import CommandParsing
import FeatureKit
import FleetFeature
import HTTPAPI

/// What the console shows of this cluster.
struct ConsoleOptions: ParsableArguments {
    private static let colours = ClusterColour.allCases.map(\.rawValue).joined(separator: ", ")

    @Option(
        help: .setting("The cluster's name in the console, like 'Production'.", valueName: "name", traits: [.inherited])
    )
    var consoleName: String?

    @Option(help: .setting("Its colour there: \(Self.colours).", valueName: "colour", traits: [.inherited]))
    var consoleColour: String?

    @Option(
        help: .local(
            "The console URL of another node; repeatable. Browsers fail over to it if this node is lost.",
            valueName: "url",
            traits: [.inherited]
        )
    )
    var consoleUrl: [String] = []

    func validate() throws {
        if let consoleName, !(1...60).contains(consoleName.count) {
            throw ValidationError("--console-name must have 1 to 60 characters.")
        }
        if let consoleColour, ClusterColour(rawValue: consoleColour) == nil {
            throw ValidationError("--console-colour must be one of \(Self.colours).")
        }
        if let wrong = consoleUrl.first(where: { Origin($0) == nil }) {
            throw ValidationError("'\(wrong)' is not an address like https://thalweg.example.com:8080.")
        }
    }

    func configure(_ api: inout HTTPAPIConfiguration) {
        (api.console.name, api.console.colour) = (consoleName, consoleColour)
        api.console.addresses = consoleUrl.compactMap(Origin.init).map(\.description)
    }
}
