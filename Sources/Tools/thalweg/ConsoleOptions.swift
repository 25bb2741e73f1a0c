import ArgumentParser
import Fleet
import Foundation
import Gateway
import HTTPAPI
import Node

/// What the console shows of this cluster, and which others it may reach.
struct ConsoleOptions: ParsableArguments {
    private static let fleetFile = "fleet.json"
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

    @Option(
        help: ArgumentHelp(
            "An address of another cluster that administrators may add to the fleet, like "
                + "https://plant.example.com:8080 or https://plant.example.com:* for all ports; repeatable.",
            valueName: "url"
        )
    )
    var fleetAllow: [String] = []

    func validate() throws {
        if let consoleName, !(1...60).contains(consoleName.count) {
            throw ValidationError("Expected a --console-name of 1 to 60 characters, but got \(consoleName.count).")
        }
        if let consoleColour, ClusterColour(rawValue: consoleColour) == nil {
            throw ValidationError("Expected one of \(Self.colours) for --console-colour, but got '\(consoleColour)'.")
        }
        if let wrong = consoleUrl.first(where: { Origin($0) == nil })
            ?? fleetAllow.first(where: { Origin.Pattern($0) == nil })
        {
            throw ValidationError("Expected an address like https://thalweg.example.com:8080, but got '\(wrong)'.")
        }
    }

    /// If it fails, the node is stopped.
    func configure(_ api: inout HTTPAPIConfiguration, of node: ThalwegNode, data: String) async throws {
        (api.console.name, api.console.colour) = (consoleName, consoleColour)
        api.console.addresses = consoleUrl.compactMap(Origin.init).map(\.description)
        api.services[(any ChangeGateway).self] = node.changes
        api.services[(any InspectionGateway).self] = node.inspection
        guard !fleetAllow.isEmpty else { return }
        let path = "\(data)/\(Self.fleetFile)"
        do {
            let stored = FileManager.default.fileExists(atPath: path) ? try Data(contentsOf: URL(filePath: path)) : nil
            api.services[FleetBook.self] = try FleetBook(
                allowed: fleetAllow.compactMap(Origin.Pattern.init),
                stored: stored.map { Array($0) }
            ) {
                try node.keep(secret: $0, as: Self.fleetFile)
            }
        } catch {
            await node.stop()
            throw ServeFailure("thalweg cannot read '\(path)' (\(error)); remove it, and add the clusters again")
        }
    }
}
