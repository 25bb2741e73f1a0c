import InstalledModules
import ProcessEngine
import Records

/// Stands for what the next release will bring. Nothing emits it.
private struct FutureEvent: EventKind, FieldCoded {
    static let number: UInt64 = 5_000
    static let since = FeatureLevel(Catalogue.installed.featureLevel.rawValue + 1)
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {}

    func apply(to state: any GroupState) throws {}
}

extension NodeConfiguration {
    private static let nextRelease = Catalogue(
        Catalogue.installed.modules.dropFirst()
            + [Module("next-release", eventNumbers: 5_000...5_000, events: [FutureEvent.self])]
    )

    /// What the node's groups know, and so which feature level it supports.
    var catalogue: Catalogue { actsAsNextRelease ? Self.nextRelease : .installed }
}
