import Basics
import InstanceRecords
package import Records
package import StateMachine

/// Passes a job on to other runners before it has had any effect. That uses no retry.
package struct ForwardJob: Hashable, Sendable {
    private var key: Key
    private var lease: String
    private var address: String
    private var notes: String?

    package init(_ key: Key, lease: String, to address: String, notes: String?) {
        self.key = key
        self.lease = lease
        self.address = address
        self.notes = notes
    }
}

extension ForwardJob: EngineCommand, FieldCoded {
    package static let number: UInt16 = 3_310
    package static let name = "FORWARD_JOB"
    package static let blank = Self(Key(0), lease: "", to: "", notes: nil)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("lease", &lease)
        try visitor.field("address", &address)
        try visitor.field("notes", &notes)
    }

    package var place: CommandPlace { .keeper(of: key) }
    package var culprit: Culprit { Command.updateJob(key, .init(), lease: nil).content.culprit }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try Command.updateJob(key, .init(), lease: nil).content.authorize(access, in: state)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        var job = try execution.jobs.openJob(key, lease: lease)
        job.forwards = (job.forwards ?? 0) + 1
        job.routingNotes = notes
        try execution.jobForwarding.reserve(job, for: address)
        return .done
    }
}
