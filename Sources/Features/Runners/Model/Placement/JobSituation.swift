package import Basics
import InstanceRecords
import JSON
import ProcessEngine
package import Records
package import StateMachine

/// What the job's own group contributes to its placement, which group 1 decides.
package struct JobSituation: AnswerKind, FieldCoded {
    package static let number: UInt16 = 3_300
    package static let blank = JobSituation()

    var key = Key(0)
    var type = ""
    package var tenantID = ""
    var runKey = Key(0)
    var forwards: Int32 = 0
    var notes: String?
    /// The path of the local file that has started the run.
    var droppedFile: String?
    /// Whether that path is among the job's arguments.
    var namesDroppedFile = false

    var label: String { String(type.drop { $0 != "@" }.dropFirst()) }
    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("type", &type)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("runKey", &runKey)
        try visitor.field("forwards", &forwards)
        try visitor.field("notes", &notes)
        try visitor.field("droppedFile", &droppedFile)
        try visitor.field("namesDroppedFile", &namesDroppedFile)
    }
}

/// Gives the holder of a lease the job's situation. It changes nothing.
package struct ShowSituation: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_304
    package static let name = "SHOW_JOB_SITUATION"
    package static let blank = Self(.blank)

    private var lease: JobLeaseReference

    package init(_ lease: JobLeaseReference) { self.lease = lease }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try lease.fields(&visitor)
    }

    package var group: GroupID { 1 }
    package var place: CommandPlace { .keeper(of: lease.key) }
    package var culprit: Culprit { .command(.command, name: "a question about a job's place") }

    package func authorize(_ access: Access, in state: any GroupState) throws { try lease.authorize(access, in: state) }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let state = transaction.state
        let job = try lease.resolve(in: state, mayBeOver: false).job
        let run = try state.origin(of: job).instance.rootInstanceKey
        var situation = JobSituation(key: job.key, type: job.type, tenantID: job.tenantID, runKey: run)
        situation.forwards = job.forwards ?? 0
        situation.notes = job.routingNotes
        let trigger = try state.variable("trigger", scope: run, processInstance: run)?.value ?? []
        if let path = (try? JSONParser.parse(trigger))?.objectValue?["path"]?.stringValue, path.hasPrefix("/"),
            let work = ["/.work/", "/.failed/", "/.done/"].compactMap({ path.utf8.firstRange(of: $0.utf8) }).first
        {
            // The time and the random part of the claim, which JSON does not escape.
            let claim = path.utf8[work.upperBound...].prefix { $0 != UInt8(ascii: "-") }
            let with = try state.variable(
                "with",
                scope: job.elementInstanceKey,
                processInstance: job.processInstanceKey
            )
            situation.droppedFile = path
            situation.namesDroppedFile = with?.value.firstRange(of: claim) != nil
        }
        return .content(situation)
    }
}
