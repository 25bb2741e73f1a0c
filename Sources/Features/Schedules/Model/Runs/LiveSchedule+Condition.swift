import Basics
import StateMachine

/// Says in the state of a schedule why nothing can fire it, or at which limit it waits.
extension LiveSchedule {
    private enum Hindrance: String {
        case noSecret = "it takes nothing until it has a secret: run 'thalweg schedules secret NAME'"
        case awaited = "no node watches its folder yet"
        case unwatched = "no node watches its folder: start one with --drop-folder"
        case letters = "it has too many dead letters to take more events: replay or discard them"
        case queue = "its queue is full: see what its running runs wait for"
        case running = "its events wait, because it runs as many as it may"

        /// It is broken if it needs an operator.
        var state: ScheduleState {
            switch self {
            case .noSecret, .unwatched, .letters: .broken
            case .awaited: .starting
            case .queue, .running: .active
            }
        }
    }

    /// Milliseconds that a node has to begin watching a folder.
    private static let folderPatience: Int64 = 15_000

    /// When the report on its folder has to be looked at again.
    var folderWakesAt: GroupTime? {
        progress.folderDueAt.flatMap { $0 > now && progress.state != .paused ? $0 : nil }
    }

    /// A removal or an obstacle says more than whatever its times, its folder or its watch have to say.
    ///
    /// - Parameter goesOn: whether a queued run can start.
    func showCondition(goesOn: Bool) throws {
        guard progress.state != .paused else { return }
        try showHindrance(goesOn: goesOn)
        if progress.isRemoved == true {
            progress.state = .finished
            let problem = try watch?.problem.map { ": " + $0 } ?? ""
            progress.reason = "it is deleted, and stays until its events are handled" + problem
        }
        guard let obstacle = progress.obstacle else { return }
        progress.reason = obstacle
        if obstacle != Self.quotaObstacle { progress.state = .broken }
    }

    private func showHindrance(goesOn: Bool) throws {
        if progress.reason.flatMap(Hindrance.init) != nil {
            progress.state = .active
            progress.reason = nil
        }
        reviewFolder()
        guard progress.state == .active, row.source != nil, let found = try hindrance(goesOn: goesOn),
            found.state == .broken || progress.reason == nil
        else { return }
        // A leader of the previous release would not take it back.
        let isCurrent = transaction.featureLevel >= 6
        if isCurrent || found == .noSecret { progress.reason = found.rawValue }
        if isCurrent { progress.state = found.state }
    }

    private func hindrance(goesOn: Bool) throws -> Hindrance? {
        if row.source == WebhookTrigger.kind, row.secret.isEmpty { return .noSecret }
        if let due = progress.folderDueAt, progress.folder == nil { return due <= now ? .unwatched : .awaited }
        if isFullOfLetters { return .letters }
        guard progress.queued > 0 else { return nil }
        if try row.limits.queued > 0 && !hasRoom { return .queue }
        return !goesOn && readyCount > 0 && row.limits.running > 1 ? .running : nil
    }

    /// After an outage of the cluster every report has lapsed, so the nodes get time to repeat theirs.
    private func reviewFolder() {
        guard row.source == FileTrigger.source, transaction.featureLevel >= 6 else {
            progress.folder = nil
            progress.folderDueAt = nil
            return
        }
        guard progress.folderDueAt.map({ $0 <= now && progress.folder != nil }) ?? true else { return }
        progress.folder = nil
        progress.folderDueAt = now + Self.folderPatience
    }
}
