import Basics
package import Records
package import StateMachine

/// A node says that it watches the folder of a schedule. Most repetitions write nothing to the log.
package struct WatchFolder: ScheduleCommand {
    package static let number: UInt16 = 1_511
    package static let name = "WATCH_FOLDER"
    package static let since: FeatureLevel = 6
    package static let blank = Self(ScheduleAddress(), folder: "")
    /// How often a node repeats it.
    package static let paceSeconds: Int64 = 5
    private static let lifetime: Int64 = 120_000

    package var target: ScheduleAddress
    private var folder: String

    package init(_ target: ScheduleAddress, folder: String) {
        self.target = target
        self.folder = folder
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("folder", &folder)
    }

    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let schedule = try schedule(in: transaction)
        let remaining = schedule.progress.folderDueAt.map { $0 - transaction.now } ?? 0
        // A node with another path takes over only once the first has stopped.
        if schedule.row.source == FileTrigger.source,
            remaining < Self.lifetime / (schedule.progress.folder == folder ? 2 : 4)
        {
            schedule.progress.folder = folder
            schedule.progress.folderDueAt = transaction.now + Self.lifetime
            try schedule.save()
        }
        return .content(ScheduleAnswer(key: schedule.row.key, outcome: .changed))
    }
}
