package import FeatureKit

/// Job bundles: YAML files that compile to processes.
package struct BundlesFeature: Feature {
    package init() {}
}
