package import Records

/// Cluster-wide settings. Group 0 decides them; every other group copies them with an event of its own, so each group's
/// state is self-contained.
extension Module {
    package static let clusterState = Module(
        "cluster-state",
        eventNumbers: 1_000...1_099,
        records: [ClusterSettingRecord.self],
        events: [FeatureLevelRaised.self],
        internalCommands: [RaiseFeatureLevel.self],
        runtime: { _, _ in ClusterState() }
    )
}

/// One cluster-wide setting.
package struct ClusterSettingRecord: Hashable, Sendable {
    package var name = ""
    package var value: Int64 = 0

    package init(name: String = "", value: Int64 = 0) {
        self.name = name
        self.value = value
    }
}

extension ClusterSettingRecord: Record {
    package static let table = Table(number: 100, name: "cluster_setting", key: ["name"])
    package static let blank = ClusterSettingRecord()
    package var id: TextID { TextID(name) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("value", &value)
    }
}

extension GroupState {
    private static var featureLevelName: String { "featureLevel" }

    /// Nil before it was ever raised.
    package func featureLevel() throws -> FeatureLevel? {
        let setting = try rows(ClusterSettingRecord.self).get(TextID(Self.featureLevelName))
        return setting.map { FeatureLevel(UInt32(clamping: $0.value)) }
    }

    fileprivate func setFeatureLevel(_ level: FeatureLevel) throws {
        let setting = ClusterSettingRecord(name: Self.featureLevelName, value: Int64(level.rawValue))
        try rows(ClusterSettingRecord.self).put(setting)
    }
}

/// Every member supports this level.
package struct FeatureLevelRaised: EventKind, FieldCoded {
    package static let number: UInt64 = 1_000
    package static let blank = Self(level: .first)

    package var level: FeatureLevel

    package init(level: FeatureLevel) { self.level = level }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("featureLevel", &level)
    }

    package func apply(to state: any GroupState) throws { try state.setFeatureLevel(level) }
    package var notice: MachineNotice? { .featureLevel(level) }
}

struct RaiseFeatureLevel: LevelRaise, FieldCoded {
    static let number: UInt16 = 110
    static let source = InternalCommandSource.leader
    static let blank = Self(level: .first)

    var level: FeatureLevel

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("featureLevel", &level)
    }

    var mark: ExecutionMark {
        ExecutionMark(kind: .upkeep, id: Int64(level.rawValue), name: "raising the feature level")
    }

    func execute(in transaction: Transaction) throws {
        guard try level > transaction.state.featureLevel() ?? .first else { return }
        try transaction.emit(FeatureLevelRaised(level: level))
    }
}

/// Reports the state's feature level to the state machine.
package final class ClusterState: ModuleRuntime {
    package init() {}

    package func featureLevel(_ state: any GroupState) throws -> FeatureLevel? { try state.featureLevel() ?? .first }
    package func raise(to level: FeatureLevel) -> InternalCommand? { InternalCommand(RaiseFeatureLevel(level: level)) }
}
