import NIOHTTP1
import ProcessEngine

/// Variables.
enum VariableRoutes {
    static let routes = [
        Route.search("/v2/variables/search", .variable, query: ["truncateValues"]),
        Route.row("/v2/variables/{variableKey}", .variable),
    ]
}
