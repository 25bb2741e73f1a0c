package import Basics
import JSON
package import Records
package import StateMachine

/// A node asks on a runner's behalf whether that runner is to do a job.
package struct PlaceJob: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_305
    package static let name = "PLACE_JOB"
    package static let blank = Self(.blank, on: "", paths: [])

    private var job: JobSituation
    private var address: String
    private var paths: [String]
    package var isDeclined = false
    /// Nil until the runner has looked.
    package var hasDroppedFile: Bool?

    package init(_ job: JobSituation, on address: String, paths: [String]) {
        self.job = job
        self.address = address
        self.paths = paths
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try job.fields(&visitor)
        try visitor.field("address", &address)
        try visitor.list("paths", &paths)
        try visitor.field("isDeclined", &isDeclined)
        try visitor.field("hasDroppedFile", &hasDroppedFile)
    }

    package var group: GroupID { 1 }
    /// It may be repeated, so it needs no receipt.
    package var lane: RequestLane { .local }
    package var culprit: Culprit { .command(.command, name: "the placement of a job") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try ProfileRecord.forgiveOutage(in: transaction)
        let runners = try runners(in: transaction)
        guard let asker = runners.first(where: { $0.address == address }) else {
            throw Rejection(.invalidState, "This runner has not reported its profile for the job's tenant yet")
        }
        let rows = transaction.state.rows(FolderBinding.self)
        var router = JobRouter(job: job, paths: paths, asker: asker, runners: runners, now: transaction.now)
        router.homes = try rows.scan(FolderBinding.byRun, [.key(FolderBinding.noRun), .text(job.tenantID)])
        router.bindings = try rows.scan(FolderBinding.byRun, [.key(job.runKey), .text(job.tenantID)])
        router.notes = RoutingNotes(job.notes)
        if isDeclined { router.notes.declined.insert(address) }
        if hasDroppedFile == false { router.notes.lackingFile.insert(address) }
        router.askerHasDroppedFile = hasDroppedFile == true
        let before = router.homes + router.bindings
        let verdict = router.decide()
        let after = router.homes + router.bindings
        for row in before where !after.contains(where: { $0.id == row.id }) {
            try transaction.emit(FolderUnbound(row.id))
        }
        for var row in after where !before.contains(row) {
            if row.id == Key(0) { row.id = transaction.newKey() }
            try transaction.emit(FolderBound(row))
        }
        return .content(JobPlacement(json: response(verdict, router).serialized()))
    }

    private func runners(in transaction: Transaction) throws -> [JobRouter.Runner] {
        // Lost ones matter only to name the machine of a dropped file.
        try transaction.state.rows(ProfileRecord.self).scan(ProfileRecord.byAddress).compactMap { row in
            let silence = transaction.now.rawValue - row.seenAt.rawValue
            let isLost = silence >= ProfileRecord.lossTime && row.address != address
            guard row.tenantIDs.contains(job.tenantID), !isLost || job.namesDroppedFile,
                let profile = RunnerProfile(json: row.profile)
            else { return nil }
            var runner = JobRouter.Runner(
                address: row.address,
                host: profile.host,
                disks: profile.disks(of: job.tenantID)
            )
            guard row.address != address else { return runner }
            runner.takesType = profile.types.contains(job.type)
            if row.hasEnded || profile.isPaused || silence >= ProfileRecord.doubtTime {
                runner.presence = isLost ? .lost : .resting
            }
            return runner
        }
    }

    private func response(_ verdict: JobRouter.Verdict, _ router: JobRouter) -> JSONValue {
        switch verdict {
        case .forward(let address):
            return JSONValue(members: [
                "verdict": .string("FORWARD"), "address": .string(address), "notes": .string(router.notes.text),
            ])
        case .check: return JSONValue(members: ["verdict": .string("CHECK"), "path": .string(job.droppedFile ?? "")])
        case .away(let reason): return JSONValue(members: ["verdict": .string("AWAY"), "reason": .string(reason)])
        case .refused(let reason):
            return JSONValue(members: ["verdict": .string("REFUSED"), "reason": .string(reason)])
        case .run:
            let moves = router.bindings.filter { $0.label == job.label }.compactMap { row -> JSONValue? in
                var move = JSONObject()
                if let time = row.movedAt, let host = row.formerHost {
                    move.set("formerHost", .string(host))
                    move.set("age", .int(router.now.rawValue - time.rawValue))
                }
                if let home = router.otherHome(of: row) { move.set("homeHost", .string(home.host)) }
                guard !move.members.isEmpty else { return nil }
                move.set("folder", .string(row.folder))
                return .object(move)
            }
            return JSONValue(members: ["verdict": .string("RUN"), "moves": .array(moves)])
        }
    }
}

package struct JobPlacement: AnswerKind, FieldCoded {
    package static let number: UInt16 = 3_301
    package static let blank = Self(json: [])

    /// The response for the runner.
    package var json: [UInt8]
    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.text("json", &json)
    }
}
