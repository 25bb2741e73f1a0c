package import Records

extension EngineEvents {
    static let settings: [any EventKind.Type] = [SettingChanged.self]
}

/// A cluster setting was created, changed or removed.
package struct SettingChanged: EventKind, FieldCoded {
    package static let number: UInt64 = 560
    package static let blank = Self(.options(.blank))

    package var setting: ClusterSetting
    package var isRemoved: Bool

    package init(_ setting: ClusterSetting, isRemoved: Bool = false) {
        self.setting = setting
        self.isRemoved = isRemoved
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("setting", &setting)
        try visitor.field("removed", &isRemoved)
    }

    package var contentBytes: Int { setting.heldBytes }

    package func apply(to state: any GroupState) throws {
        func store<Row: Record>(_ row: Row) throws {
            if isRemoved { try state.rows(Row.self).remove(row.id) } else { try state.rows(Row.self).put(row) }
        }
        switch setting {
        case .variable(let variable): try store(variable)
        case .listener(let listener): try store(listener)
        case .options(let options): try store(options)
        case .limit(let limit): try store(limit)
        case .health(let health): try store(health)
        }
    }
}
