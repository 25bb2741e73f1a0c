package import FeatureKit

/// Other clusters that administrators reach through this one.
package struct FleetFeature: Feature {
    package init() {}
}
