import Basics
import HTTPAPI
import ProcessEngine

enum VariableRoutes {
    static let routes: [Route] = [
        Route.search("/v2/variables/search", .variable, needs: .login, audit: .variable, flags: ["truncateValues"]),
        Route.row("/v2/variables/{variableKey}", .variable, needs: .login, audit: .variable),
    ]
}
