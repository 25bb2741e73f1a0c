package import FeatureKit

/// Backups, restores and recovery from a lost majority.
package struct BackupFeature: Feature {
    package init() {}
}
