import FeatureKit
package import HTTPAPI

/// Other clusters that administrators reach through this one (`docs/guides/console.md`).
package struct FleetFeature: Feature {
    package init() {}

    package var routes: [Route] { FleetRoutes.routes }
}
