package import FeatureKit
import Node

/// What a new node learns of the node that admitted it, or that it was restored from (`docs/internals/security.md`).
package struct PeerOptions: SettingsFile {
    package static let fileName = "peer.json"
    package static let remedy = "Delete it"

    /// For messages, like `node 1`.
    package let origin: String
    /// Its command line and remembered options. An option whose value may hold a secret has no words.
    package var values: [String: [String]]
    /// The sites of the cluster's voters.
    package var sites: [String] = []
    /// Hosts that only its certificate names.
    package var otherHosts: [String] = []
    /// The cluster's settings for `ServeOptions.stores`.
    private var locations: [StoredSettings.Entry]
    /// Whether a setting has the credentials for backups.
    package private(set) var hasBackupCredentials: Bool?

    /// Those of a data folder's last start; nil if it has not recorded them.
    package init?(origin: String, folder: String, declared: ServeOptions) throws {
        guard let values = try DataFolder.lastOptions(in: folder) else { return nil }
        let entries = try StoredSettings.load(from: folder)?.entries ?? []
        self.origin = origin
        self.values = values
        locations = entries.filter { entry in declared.stores.contains { $0.name == entry.name } }
        hasBackupCredentials = entries.contains { $0.name == "backup-credentials-file" }
    }

    /// The value that a node with these options of its own has for one of `ServeOptions.stores`.
    package func location(_ name: String, for own: [String: [String]]) -> String? {
        let entry = locations.last { $0.name == name && ($0.site == nil || $0.site == own["site"]?.last) }
        return (entry?.values ?? own[name])?.last
    }
}
