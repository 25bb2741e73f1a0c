import Basics
import RaftLog
import SQLite
import StateMachine
import StateStore
import Synchronization
import System

/// Tracks damage found in this node's files, and reports it in the log (once), the metrics and the readiness check. A
/// group with other members fetches their files, and the scan repairs the log. Other damage needs an operator.
final class DamageMonitor: Sendable {
    /// What a finding is about.
    enum Subject: Hashable, Sendable {
        case state(group: GroupID)
        case history(group: GroupID)
        case log

        var group: GroupID? {
            switch self {
            case .state(let group), .history(let group): group
            case .log: nil
            }
        }

        var kind: String {
            switch self {
            case .state: "state"
            case .history: "history"
            case .log: "log"
            }
        }
    }

    private struct State {
        /// The current findings, oldest first.
        var findings: [(subject: Subject, reason: String)] = []
        var counts: [String: UInt64] = [:]
    }

    /// Further findings add no information.
    private static let findingLimit = 200

    private let logger: Logger
    private let state = Mutex(State())
    /// Requests a replacement of the group's files. Does nothing on a single server.
    private let repair: @Sendable (_ group: GroupID, _ reason: String) -> Void

    init(logger: Logger, repair: @escaping @Sendable (_ group: GroupID, _ reason: String) -> Void) {
        self.logger = logger
        self.repair = repair
    }

    /// Records a finding. Duplicates are not logged again.
    func note(_ subject: Subject, _ reason: String) {
        let isNew = state.withLock { state in
            let isKnown = state.findings.contains { $0.subject == subject && $0.reason == reason }
            guard !isKnown, state.findings.count < DamageMonitor.findingLimit else { return false }
            state.findings.append((subject, reason))
            state.counts[subject.kind, default: 0] += 1
            return true
        }
        if isNew {
            logger.critical(
                "damage was found in this node's files",
                metadata: ["kind": "\(subject.kind)", "group": "\(subject.group ?? 0)", "reason": "\(reason)"]
            )
        }
        if let group = subject.group { repair(group, reason) }
    }

    /// Records an error if it indicates damage.
    ///
    /// - Returns: whether it does.
    @discardableResult
    func note(_ error: any Error, group: GroupID) -> Bool {
        switch error {
        case let error as SQLiteError where error.isCorrupt:
            let path = error.damage?.path ?? error.operation
            note(path.contains("/history/") ? .history(group: group) : .state(group: group), Self.reason(error))
        case let error as HistoryDamage: note(.history(group: group), error.reason)
        case let error as StateStoreError where error.code == .gap: note(.history(group: group), error.description)
        case let error as RaftLogError where error.code == .corrupted:
            // The history is missing entries that it should have got from the log.
            note(.history(group: group), error.description)
        case let error as any StorageFailure where error.isDamage: note(.state(group: group), "\(error)")
        default: return false
        }
        return true
    }

    /// Describes the page rather than the operation, so that findings of the same page are equal.
    private static func reason(_ error: SQLiteError) -> String { error.damage?.description ?? error.description }

    /// Clears a group's findings after its files were replaced.
    func replaced(group: GroupID) { remove { $0.group == group } }

    /// Clears the findings after a full scan found no damage: the pages were rewritten since, or the read error was
    /// transient.
    func foundSound(_ subject: Subject) { remove { $0 == subject } }

    private func remove(where isOver: (Subject) -> Bool) {
        let removed = state.withLock { state in
            let before = state.findings.count
            state.findings.removeAll { isOver($0.subject) }
            return before - state.findings.count
        }
        if removed > 0 {
            logger.notice("the damage that was found earlier is gone", metadata: ["findings": "\(removed)"])
        }
    }

    /// A description of the damage; nil if there is none.
    var trouble: String? {
        state.withLock { state in
            guard let first = state.findings.first else { return nil }
            let more = state.findings.count > 1 ? ", and \(state.findings.count - 1) more" : ""
            return "damage was found in the \(first.subject.kind): \(first.reason)\(more)"
        }
    }

    /// In the Prometheus text format.
    var metricsText: String {
        let (counts, present) = state.withLock { ($0.counts, $0.findings.map(\.subject.kind)) }
        var lines = [
            "# HELP thalweg_damage_findings_total Damaged places found in files of this node, by kind of file.",
            "# TYPE thalweg_damage_findings_total counter",
        ]
        for kind in ["state", "history", "log"] {
            lines.append("thalweg_damage_findings_total{kind=\"\(kind)\"} \(counts[kind] ?? 0)")
        }
        lines.append("# HELP thalweg_damage Damaged places known now, by kind of file.")
        lines.append("# TYPE thalweg_damage gauge")
        for kind in ["state", "history", "log"] {
            lines.append("thalweg_damage{kind=\"\(kind)\"} \(present.count { $0 == kind })")
        }
        return lines.joined(separator: "\n") + "\n"
    }
}
