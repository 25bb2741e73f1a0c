import Basics
package import Records
package import StateMachine

/// A run that was sent to another group and has not ended.
package struct RemoteRunRecord: Hashable, Sendable {
    var key = Key(0)
    /// When the newest open incident of its instance was raised, as last reported.
    var incidentAt: GroupTime?
}

extension RemoteRunRecord: Record {
    package static let table = Table(number: 370, name: "schedule_remote_run", key: ["runKey"], since: 2)
    package static let blank = RemoteRunRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("runKey", &key)
        try visitor.field("incidentDate", &incidentAt)
    }
}

/// A run was sent to another group, or its incidents there have changed.
package struct RemoteRunSaved: ReplacesRow {
    package static let number: UInt64 = 1_512
    package var row: RemoteRunRecord
    package init(_ row: RemoteRunRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(RemoteRunRecord.self).put(row) }
}

/// Such a run has ended, or was removed with its schedule.
package struct RemoteRunRemoved: RemovesRow {
    package typealias Row = RemoteRunRecord
    package static let number: UInt64 = 1_513
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
