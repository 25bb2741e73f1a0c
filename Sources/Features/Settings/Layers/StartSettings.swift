import Glibc
import Node

/// What a server starts with: its command line, and what its data folder has.
package struct StartSettings: Sendable {
    package let layers: OptionLayers
    package let opened: OpenedOptions
    /// Whether the node is joining a cluster and has no copy of its settings yet, so that it must serve nobody.
    package let awaitsCopy: Bool

    /// Changes nothing in the folder, which need not exist.
    package init(_ given: OptionLayers, data: String, open: (inout OptionLayers) throws -> OpenedOptions) throws {
        var layers = given
        let copy = given.isRescue ? try? StoredSettings.load(from: data) : try StoredSettings.load(from: data)
        let retentions = try Retentions.load(from: data)
        let isOld = retentions == nil && access("\(data)/state/0", F_OK) == 0
        layers.stored = copy ?? StoredSettings()
        layers.retentions = retentions ?? Retentions()
        if isOld { layers.forgetRetentions() }
        if !given.isRescue { layers.remembered = try RememberedOptions(folder: data) }
        layers.protections = try Protections(folder: data)
        if given.isRescue {
            var usual = layers
            usual.isRescue = false
            usual.remembered = (try? RememberedOptions(folder: data)) ?? RememberedOptions()
            // Settings that a restore has brought, or that release 0.5.0 ran with.
            if try Protections.load(from: data) == nil {
                layers.protections = layers.protections.adding(Protections(usual.words))
            }
        }
        // A damaged file `cluster` is reported when the node starts.
        let isJoiner = (try? ClusterSettings.load(folder: data))?.origin == .joiner
        opened = try open(&layers)
        self.layers = layers
        awaitsCopy = isJoiner && copy == nil && !isOld && !given.isRescue
    }
}
