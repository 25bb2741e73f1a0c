package import Basics
package import Records
package import StateMachine

/// An operator makes a runner's folders the homes, and so confirms that they have the current files.
package struct MoveHomes: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_306
    package static let name = "MOVE_HOMES"
    package static let blank = Self(to: "", folder: nil)

    private var runner: String
    private var folder: String?

    /// - Parameter folder: nil for all of the runner's.
    package init(to runner: String, folder: String?) {
        self.runner = runner
        self.folder = folder
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &runner)
        try visitor.field("folder", &folder)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the move of homes") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try PauseRunner.blank.authorize(access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let state = transaction.state
        guard let listed = try state.rows(RunnerRecord.self).scan(RunnerRecord.byName, [.text(runner)]).last else {
            throw Rejection(.notFound, "No runner named '\(runner)' exists. List them with 'thalweg runners'")
        }
        let address = ListedRunner(listed.settings).address ?? ""
        let rows = try state.rows(ProfileRecord.self).scan(ProfileRecord.byAddress, [.text(address)])
            .filter { $0.seenAt.later(by: ProfileRecord.lossTime) > transaction.now }
        guard let profile = rows.last.flatMap({ RunnerProfile(json: $0.profile) }) else {
            throw Rejection(.invalidState, "'\(runner)' is silent. Restart it")
        }
        let labels = Set(profile.types.map { JobSituation(type: $0).label }).sorted()
        var isMoved = false
        for tenantID in Set(rows.flatMap(\.tenantIDs)).sorted() {
            for disk in profile.disks(of: tenantID) where disk.folder == folder ?? disk.folder {
                guard let id = disk.id else { continue }
                let old = try state.rows(FolderBinding.self).scan(
                    FolderBinding.byRun,
                    [.key(FolderBinding.noRun), .text(tenantID)]
                )
                .filter { labels.contains($0.label) && $0.isOf(disk.folder, isDefault: disk.isDefault) }
                guard disk.folder != RunnerProfile.machine || !old.isEmpty else { continue }
                for row in old { try transaction.emit(FolderUnbound(row.id)) }
                for label in labels {
                    let home = FolderBinding(
                        id: transaction.newKey(),
                        tenantID: tenantID,
                        label: label,
                        folder: disk.folder,
                        isDefault: disk.isDefault,
                        disk: id,
                        host: profile.host
                    )
                    try transaction.emit(FolderBound(home))
                }
                isMoved = true
            }
        }
        guard isMoved else {
            throw Rejection(
                .invalidState,
                "'\(runner)' has no such folder that it may write. See 'thalweg runners show'"
            )
        }
        return .done
    }
}
