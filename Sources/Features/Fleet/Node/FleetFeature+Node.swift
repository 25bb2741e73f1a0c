package import CommandParsing
import FeatureKit
import Foundation
import Gateway
package import Node

extension FleetFeature {
    private static let fileName = "fleet.json"

    package func nodeService(on node: NodeContext) throws -> (any NodeService)? {
        guard let allowed = node.configuration.options[FleetOptions.self]?.fleetAllow, !allowed.isEmpty else {
            return nil
        }
        let folder = node.folder
        let path = "\(folder.path)/\(Self.fileName)"
        do {
            let stored = FileManager.default.fileExists(atPath: path) ? try Data(contentsOf: URL(filePath: path)) : nil
            let registry = try FleetRegistry(
                allowed: allowed.compactMap(Origin.Pattern.init),
                stored: stored.map { Array($0) }
            ) {
                try folder.keep(secret: $0, as: Self.fileName)
            }
            return FleetService(registry: registry)
        } catch {
            throw NodeFailure("it cannot read '\(path)' (\(error)); remove it, and add the clusters again")
        }
    }
}

private struct FleetService: NodeService {
    let registry: FleetRegistry

    func register(in services: inout Services) { services[FleetRegistry.self] = registry }
}

/// Which other clusters the console of a server may reach.
package struct FleetOptions: ParsableArguments, Sendable {
    @Option(
        help: .local(
            "An address of another cluster that administrators may add to the fleet, like "
                + "https://plant.example.com:8080 or https://plant.example.com:* for all ports; repeatable.",
            valueName: "url",
            traits: [.inherited]
        )
    )
    var fleetAllow: [String] = []

    package init() {}

    package func validate() throws {
        guard let wrong = fleetAllow.first(where: { Origin.Pattern($0) == nil }) else { return }
        throw ValidationError("'\(wrong)' is not an address like https://thalweg.example.com:8080.")
    }
}

extension FleetFeature {
    package var options: [OptionSection] { [OptionSection("Console", FleetOptions.self)] }
}
