import FeatureKit
package import Node
import Records
import StateMachine

/// Stands for what the next release will bring. Nothing emits it.
private struct FutureEvent: EventKind, FieldCoded {
    static let number: UInt64 = 5_000
    static let since = FeatureLevel(Catalogue.installed.featureLevel.rawValue + 1)
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {}

    func apply(to state: any GroupState) throws {}
}

private struct NextRelease: NodeFeature {
    let module: Module? = Module("next-release", eventNumbers: 5_000...5_000, events: [FutureEvent.self])
}

extension Installation {
    /// For drills: supports one feature level more than this release does.
    package static let nextRelease: Installation = Installation(
        installedFeatures.map { $0 as any NodeFeature } + [NextRelease()]
    )
}
