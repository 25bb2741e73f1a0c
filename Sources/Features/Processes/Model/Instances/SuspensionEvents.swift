package import Basics
package import Records

extension EngineEvents {
    static let suspensions: [any EventKind.Type] = [
        InstanceSuspended.self, InstanceResumed.self, InputHeld.self, HeldInputTaken.self, JobHeld.self,
        JobReleased.self, SuspensionNoted.self, SuspensionChanged.self, SuspensionRemoved.self,
    ]
}

package struct InstanceSuspended: EventKind, FieldCoded {
    package static let number: UInt64 = 363
    package static let blank = Self()

    package var key = Key(0)
    package var time: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("time", &time)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ProcessInstanceRecord.self).update(key) { $0.suspendedAt = time }
    }
}

package struct InstanceResumed: EventKind, FieldCoded {
    package static let number: UInt64 = 364
    package static let blank = Self()

    package var key = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ProcessInstanceRecord.self).update(key) { $0.suspendedAt = nil }
    }
}

package struct InputHeld: InsertsRow {
    package static let number: UInt64 = 365
    package var row: HeldInputRecord
    package init(_ row: HeldInputRecord) { self.row = row }
}

package struct HeldInputTaken: RemovesRow {
    package typealias Row = HeldInputRecord
    package static let number: UInt64 = 366
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A job is kept from workers because its instance is suspended.
package struct JobHeld: EventKind, FieldCoded {
    package static let number: UInt64 = 367
    package static let blank = Self()

    package var key = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(JobRecord.self).update(key) { job in
            job.state = .held
            job.deadline = nil
        }
    }
}

/// Workers may have a job again.
package struct JobReleased: EventKind, FieldCoded {
    package static let number: UInt64 = 371
    package static let blank = Self()

    package var key = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(JobRecord.self).update(key) { $0.state = .activatable }
    }
}

package struct SuspensionNoted: InsertsRow {
    package static let number: UInt64 = 545
    package var row: SuspensionRecord
    package init(_ row: SuspensionRecord) { self.row = row }
}

package struct SuspensionChanged: ReplacesRow {
    package static let number: UInt64 = 546
    package var row: SuspensionRecord
    package init(_ row: SuspensionRecord) { self.row = row }
}

package struct SuspensionRemoved: RemovesRow {
    package typealias Row = SuspensionRecord
    package static let number: UInt64 = 547
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
