import Basics
import JSON
package import Records
package import StateMachine

/// A node has claimed a file for a schedule, and asks what is to become of it. It asks again until the run is over:
/// the first time starts the run, whichever node asks.
package struct OfferFile: ScheduleCommand {
    package static let number: UInt16 = 189
    package static let name = "OFFER_FILE"
    package static let blank = Self(ScheduleAddress(), claim: "", fileName: "", path: "", size: 0, sha256: "")

    package var target: ScheduleAddress
    private var claim: String
    private var fileName: String
    package var path: String
    package private(set) var size: Int64
    private var sha256: String

    /// - Parameters:
    ///   - claim: drawn at random when the file was taken.
    ///   - fileName: the one that it had before.
    ///   - path: where it is now.
    package init(_ target: ScheduleAddress, claim: String, fileName: String, path: String, size: Int64, sha256: String)
    {
        (self.target, self.claim, self.fileName) = (target, claim, fileName)
        (self.path, self.size, self.sha256) = (path, size, sha256)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("claim", &claim)
        try visitor.field("fileName", &fileName)
        try visitor.field("path", &path)
        try visitor.field("size", &size)
        try visitor.field("sha256", &sha256)
    }

    /// It may be repeated, so it needs no receipt, and asking writes nothing to the log.
    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let state = transaction.state
        if let known = try state.rows(DeliveryRecord.self).scan(DeliveryRecord.claimed, [.text(claim)], limit: 1).first
        {
            let hasChanged = known.stamp.map { $0 != sha256 } ?? false
            guard hasChanged, known.runID.isEmpty else {
                if hasChanged { try failRun(of: known, in: transaction) }
                return .content(try verdict(on: state.rows(DeliveryRecord.self).get(known.key) ?? known, in: state))
            }
            // Only its beginning was a duplicate.
            try transaction.emit(DeliveryRemoved(known.key))
        }
        guard try state.schedule(target.name, tenantID: tenantID)?.source == FileTrigger.source else {
            try transaction.require(6)
            let reason = mayBeForgotten(at: transaction.now) ? "it may have had its run" : nil
            return .content(FileVerdict(.inbox, reason: reason))
        }
        let schedule = try schedule(in: transaction)
        let verdict = try offer(to: schedule)
        try schedule.save()
        return .content(verdict)
    }

    private func offer(to schedule: LiveSchedule) throws -> FileVerdict {
        let details = JSONValue(members: [
            "name": .string(fileName), "path": .string(path), "size": .int(size), "sha256": .string(sha256),
        ])
        let named = schedule.run(for: "\(fileName)#\(sha256.prefix(32))", cause: .file, details: details.serialized())
        let trigger = try schedule.definition.trigger as? FileTrigger
        let ignoresNames = trigger?.ignoresNames ?? false
        let run = ignoresNames ? schedule.run(for: sha256, cause: .file, details: details.serialized()) : named
        var delivery: DeliveryRecord
        // It may have come before `deduplicateBy` was set.
        if try schedule.isRepetition(run, latestOf: ignoresNames ? nil : fileName)
            || ignoresNames && schedule.isRepetition(named)
        {
            try schedule.noteRepetition(run)
            delivery = schedule.delivery(schedule.transaction.newKey(), id: "", stamp: sha256)
            delivery.outcome = .completed
        } else {
            guard try schedule.takesEvent else {
                return FileVerdict(schedule.transaction.featureLevel >= 6 ? .inbox : .wait)
            }
            if trigger?.collection != nil, path.hasPrefix("/") { return FileVerdict(.collection) }
            let doubt = "the file was claimed over 90 days ago, and may have had its run"
            let key =
                try mayBeForgotten(at: schedule.now)
                ? schedule.setAside(run, because: doubt, orderKey: fileName) : schedule.admit(run, orderKey: fileName)
            guard let key else { return FileVerdict(.wait) }
            delivery = schedule.delivery(key, id: run.runID, name: fileName, stamp: sha256)
            delivery.repeatsUntil = try schedule.now + schedule.definition.memory * 1_000
        }
        delivery.claim = claim
        delivery.expiresAt = schedule.now + DeliveryRecord.longestMemory * 1_000
        try schedule.transaction.emit(DeliverySaved(delivery))
        return FileVerdict(delivery.outcome == nil ? .wait : .done)
    }

    /// A claim begins with its time, like `20270131T120000Z`.
    private func mayBeForgotten(at now: GroupTime) -> Bool {
        let horizon = Zone.text(ofUTC: now.seconds - DeliveryRecord.longestMemory).filter { !"-:".contains($0) }
        return claim.dropFirst(15).hasPrefix("Z.") && claim < horizon
    }

    /// Its run has not seen all of the file. One that is running fails when it ends.
    private func failRun(of known: DeliveryRecord, in transaction: Transaction) throws {
        guard known.outcome == nil || known.outcome == .completed else { return }
        var run = try transaction.state.rows(RunRecord.self).get(known.key)
        if known.outcome == .completed {
            var failed = known
            failed.outcome = .failed
            try transaction.emit(DeliverySaved(failed))
            run?.state = .failed
            run?.endedAt = transaction.now
        } else if run?.state.isOver != false {
            return
        }
        guard var run, run.reason != LiveSchedule.changedFile else { return }
        run.reason = LiveSchedule.changedFile
        guard run.state == .queued, let schedule = try LiveSchedule(run.scheduleKey, in: transaction) else {
            return try transaction.emit(RunSaved(run))
        }
        try schedule.end(run, as: .failed)
        try schedule.save()
    }

    private func verdict(on delivery: DeliveryRecord, in state: any GroupState) throws -> FileVerdict {
        let run = try state.rows(RunRecord.self).get(delivery.key)
        guard let outcome = delivery.outcome else {
            if try state.isDeadLetter(delivery.key) { return FileVerdict(.wait, reason: "it is a dead letter") }
            // Without a schedule the folder is not needed, and an instance may still read the file.
            let isInTheWay = try run == nil && state.schedule(target.name, tenantID: tenantID) != nil
            return isInTheWay
                ? FileVerdict(.failed, reason: "its schedule was deleted during its run") : FileVerdict(.wait)
        }
        guard outcome != .completed else { return FileVerdict(.done) }
        let details = [run?.instanceKey.map { "process instance \($0)" }, run?.reason].compactMap { $0 }
        return FileVerdict(
            .failed,
            reason: (["run \(delivery.runID) is \(outcome.word)"] + details).joined(separator: "; ")
        )
    }
}

extension LiveSchedule {
    /// The reason of a run that cannot complete.
    static let changedFile = "its file has changed since it was taken, so the run has not seen all of it"
}

/// What is to become of a file that a node has claimed.
package struct FileVerdict: AnswerKind, FieldCoded {
    /// Where it goes.
    package enum Place: UInt8, NumberedWord {
        /// Nowhere yet.
        case wait = 0
        case done = 1
        case failed = 2
        /// A copy goes to the trigger's collection, and is then offered in its place.
        case collection = 3
        /// It has no run. If no trigger takes it any more, it goes back to where it was dropped.
        case inbox = 4
    }

    package static let number: UInt16 = 182
    package static let blank = Self(.wait)

    package var place: Place
    /// Why it has failed, or why it waits for an operator.
    package var reason: String?
    package var receipt: Receipt? { nil }

    init(_ place: Place, reason: String? = nil) { (self.place, self.reason) = (place, reason) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("place", &place)
        try visitor.field("reason", &reason)
    }
}
