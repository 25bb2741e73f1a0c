import Authentication
import FeatureKit
import Gateway
package import HTTPAPI

extension Call {
    /// The names of the settings that this node runs without, because it cannot decrypt them.
    package var unreadableSettings: [String] {
        services[SettingsKeeper.self]?.local.layers.unreadable.map(\.name) ?? []
    }

    /// Encrypts the secret settings with the node's first key. Their content stays, so no node needs a restart.
    ///
    /// - Returns: how many have changed, and the names of those that cannot be decrypted.
    package func resealSettings() async throws -> (count: Int, unreadable: [String]) {
        let keeper = try SettingsRoutes.keeper(of: self)
        let current = try await SettingsRoutes.current(keeper)
        var next = current
        var unreadable: [String] = []
        for var entry in current.entries where keeper.local.layers[entry.name]?.traits.form == .secretFile {
            guard let sealed = try secretBox().resealed(entry.values.last ?? "", context: entry.context) else {
                unreadable.append(entry.name)
                continue
            }
            entry.values = [sealed]
            next.set(entry)
        }
        let count = next.entries.count { !current.entries.contains($0) }
        guard count > 0 else { return (0, unreadable) }
        next.version += 1
        try await SettingsRoutes.save(next, self)
        // The nodes' copies, from which they start.
        _ = await keeper.askAll(SettingsQuestion(isFresh: true))
        return (count, unreadable)
    }
}
