import Basics
import HTTPAPI
import ProcessEngine

/// Regions, and the locks on variables that they and the steps around them hold or wait for.
enum RegionRoutes {
    static let routes: [Route] = [
        Route.search("/thalweg/v1/regions/search", .region, needs: .login),
        Route.search("/thalweg/v1/variable-locks/search", .variableLock, needs: .login),
        Route(
            .POST,
            "/thalweg/v1/regions/{elementInstanceKey}/abort",
            "Abort a region",
            needs: .oneOf([.modifyInstance]),
            audit: .processInstance.action("MODIFY"),
            takes: TerminationRequest.shape
        ) { call in
            let key = try call.key("elementInstanceKey")
            let body = try call.object(isRequired: false)
            let compensates = try TerminationRequest(request: body).compensates ?? true
            return try await call.perform(
                .abortRegion(key, compensates: compensates, reason: try call.reason(in: body))
            )
        },
    ]
}
