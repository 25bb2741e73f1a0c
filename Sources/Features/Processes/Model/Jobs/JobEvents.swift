package import Basics
package import Records

extension EngineEvents {
    static let jobs: [any EventKind.Type] = [
        JobCreated.self, JobActivated.self, JobEnded.self, JobChanged.self, JobDenied.self, LeaseSecretCreated.self,
        LeaseSecretChanged.self, JobAttemptNoted.self, JobReportHeld.self, JobReportTaken.self,
    ]

    static let userTasks: [any EventKind.Type] = [
        UserTaskCreated.self, UserTaskChanged.self, UserTaskChangeBegan.self, UserTaskChangeWent.self,
        UserTaskChangeEnded.self,
    ]
}

package struct JobCreated: InsertsRow {
    package static let number: UInt64 = 100
    package var row: JobRecord
    package init(_ row: JobRecord) { self.row = row }

    package var counter: EventCounter? { .jobsCreated }
}

package struct JobActivated: EventKind, FieldCoded {
    package static let number: UInt64 = 101
    package static let blank = Self()

    package var key = Key(0)
    package var worker = ""
    package var deadline: GroupTime = 0
    package var time: GroupTime = 0
    package var hasPlainKey: Bool?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("worker", &worker)
        try visitor.field("deadline", &deadline)
        try visitor.field("time", &time)
        try visitor.field("hasPlainKey", &hasPlainKey, since: 6)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(JobRecord.self).update(key) { job in
            job.state = .activated
            job.worker = worker
            job.deadline = deadline
            job.activations &+= 1
            job.reservedFor = nil
            (job.beginning, job.refusal) = (nil, nil)
            job.hasPlainKey = job.hasPlainKey ?? hasPlainKey
            job.updatedAt = time
        }
    }

    package var due: Due? { .at(deadline) }
    package var counter: EventCounter? { .jobsActivated }
}

/// Completed or canceled.
package struct JobEnded: EventKind, FieldCoded {
    package static let number: UInt64 = 102
    package static let blank = Self()

    package var key = Key(0)
    package var state = JobState.completed
    package var time: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("state", &state)
        try visitor.field("time", &time)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(JobRecord.self).update(key) { job in
            job.state = self.state
            job.mark = self.state == .completed ? .completed : .canceled
            job.endedAt = time
            job.updatedAt = time
        }
    }

    package var counter: EventCounter? { state == .completed ? .jobsCompleted : nil }
}

/// Any other change, which the record's mark identifies.
package struct JobChanged: ReplacesRow {
    package static let number: UInt64 = 103
    package var row: JobRecord
    package init(_ row: JobRecord) { self.row = row }

    package var due: Due? { row.deadline.map { .at($0) } }
}

/// What is known of a job's latest attempt has changed.
struct JobAttemptNoted: EventKind, FieldCoded {
    static let number: UInt64 = 941
    static let since: FeatureLevel = 6
    static let blank = Self()

    var key = Key(0)
    var beginning: JobBeginning?
    var refusal: String?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("beginning", &beginning)
        try visitor.field("refusal", &refusal)
    }

    func apply(to state: any GroupState) throws {
        try state.rows(JobRecord.self).update(key) { ($0.beginning, $0.refusal) = (beginning, refusal) }
    }
}

/// A listener's worker has denied a change.
package struct JobDenied: EventKind, FieldCoded {
    package static let number: UInt64 = 450
    package static let blank = Self()

    package var key = Key(0)
    package var reason = ""

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("deniedReason", &reason)
    }

    package var contentBytes: Int { reason.utf8.count }

    package func apply(to state: any GroupState) throws {
        try state.rows(JobRecord.self).update(key) { $0.deniedReason = reason }
    }
}

package struct UserTaskCreated: InsertsRow {
    package static let number: UInt64 = 110
    package var row: UserTaskRecord
    package init(_ row: UserTaskRecord) { self.row = row }
}

package struct UserTaskChanged: ReplacesRow {
    package static let number: UInt64 = 111
    package var row: UserTaskRecord
    package init(_ row: UserTaskRecord) { self.row = row }
}

/// The listeners of a user task start to run for a change.
package struct UserTaskChangeBegan: InsertsRow {
    package static let number: UInt64 = 405
    package var row: UserTaskChangeRecord
    package init(_ row: UserTaskChangeRecord) { self.row = row }

    package var contentBytes: Int { row.variables.byteCount }
}

/// The next listener runs. The previous one may have corrected the task.
package struct UserTaskChangeWent: EventKind, FieldCoded {
    package static let number: UInt64 = 406
    package static let blank = Self()

    package var key = Key(0)
    package var attributes = UserTaskAttributes()
    package var changedNames: [String] = []
    package var job: Key?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try attributes.fields(&visitor)
        try visitor.list("changedAttributes", &changedNames)
        try visitor.field("jobKey", &job)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(UserTaskChangeRecord.self).update(key) { change in
            change.attributes = attributes
            change.changedNames = changedNames
            change.jobKey = job
        }
    }
}

/// The change was applied or denied.
package struct UserTaskChangeEnded: RemovesRow {
    package typealias Row = UserTaskChangeRecord
    package static let number: UInt64 = 407
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
