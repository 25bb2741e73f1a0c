import ClusterState
package import FeatureKit
package import StateMachine

/// Operating the cluster: members, groups, placement and the feature level.
package struct ClusterAdminFeature: Feature {
    package init() {}

    package var module: Module? { .clusterState }
}
