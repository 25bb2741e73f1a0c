import FeatureKit
package import HTTPAPI

/// Other clusters that administrators reach through this one.
package struct FleetFeature: Feature {
    package init() {}

    package var routes: [Route] { FleetRoutes.routes }
}
