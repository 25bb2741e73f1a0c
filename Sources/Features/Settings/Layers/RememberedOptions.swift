/// This machine's own options of `serve`, which apply unless the command line or the cluster has a value. A server
/// only reads them.
package struct RememberedOptions: SettingsFile {
    package static let fileName = "remembered.json"
    package static let remedy = #"It must look like {"options": {"port": ["8080"], "auth": ["true"]}}"#

    private enum CodingKeys: String, CodingKey { case values = "options" }

    /// By the option's name without dashes. A flag has `["true"]`, and paths are absolute.
    package var values: [String: [String]] = [:]

    package init() {}

    /// Whether `cluster setup` has written them, which always adds this option.
    package var isFromSetup: Bool { values["require-cluster"] != nil }

    /// Empty if the data folder has none.
    package init(folder: String) throws { self = try Self.load(from: folder) ?? Self() }
}
