import BPMNModel
import JSON
import ProcessEngine

/// The first thing that an instance would have done otherwise, or why that is not known. Equal ones make a group.
struct Finding: Hashable {
    enum Reason: String, CaseIterable {
        case otherValue = "OTHER_VALUE"
        case otherStep = "OTHER_STEP"
        case addedStep = "ADDED_STEP"
        case skippedStep = "SKIPPED_STEP"
        case incident = "INCIDENT"
        case refused = "REFUSED"
        case formRefuses = "FORM_REFUSES"
        case waits = "WAITS"
        case noStart = "NO_START"
        case newStep = "NEW_STEP"
        case newField = "NEW_FIELD"
        case laterTimer = "LATER_TIMER"
        case notKept = "NOT_KEPT"
        case notReplayable = "NOT_REPLAYABLE"
        case limit = "LIMIT"

        var result: RehearsalReport.Result {
            switch self {
            case .otherValue: .same
            case .newStep, .newField, .laterTimer, .notKept, .notReplayable, .limit: .unknown
            default: .different
            }
        }
    }

    let reason: Reason
    var elementID: String?
    /// The step that the instance took instead, or a variable or field.
    var other: String?

    init(_ reason: Reason, at elementID: String? = nil, _ other: String? = nil) {
        (self.reason, self.elementID, self.other) = (reason, elementID, other)
    }

    var text: String {
        let (element, other) = ("'\(elementID ?? "")'", "'\(other ?? "")'")
        return switch reason {
        case .otherValue: "ends with another value of \(other)"
        case .otherStep: "goes to \(element) instead of \(other)"
        case .addedStep: "also goes to \(element)"
        case .skippedStep: "does not go to \(element)"
        case .incident: "stops with an incident at \(element)"
        case .refused: "has its answer refused at \(element)"
        case .formRefuses: "has its value of \(other) refused by the form of \(element)"
        case .waits: "goes on waiting at \(element)"
        case .noStart: "does not start"
        case .newStep: "reaches \(element), which is new and has no recorded answer"
        case .newField: "has no recorded value for \(other) in the form of \(element)"
        case .laterTimer: "waits longer for the timer \(element), and nothing is recorded of that time"
        case .notKept: "its events are no longer kept"
        case .notReplayable: "its recording does not replay even with the files that it ran with"
        case .limit: "the rehearsal has reached its limit of time or memory"
        }
    }
}

/// Compares a replay with its recording. The order of steps does not count, since parallel branches have none; a
/// recorded answer that finds nothing waiting shows a changed sequence.
struct Comparison {
    typealias Outcome = (finding: Finding, detail: String)

    let recorded: RecordedRun
    let replay: Replay

    /// Nil if the path is the same.
    func difference(on bench: TestBench) -> Outcome? {
        let (added, missed) = (
            Self.firstSurplus(replay.path, recorded.path), Self.firstSurplus(recorded.path, replay.path)
        )
        guard added != nil || missed != nil || replay.failure != nil || replay.state != recorded.state else {
            return nil
        }
        let detail = replay.failure?.text ?? ""
        guard !replay.state.isEmpty else { return (Finding(.noStart), detail) }
        let fork = zip(replay.path, recorded.path).prefix { $0 == $1 }.count
        let (now, then) = (replay.path.dropFirst(fork).first, recorded.path.dropFirst(fork).first)
        // It has left a step out, and gone on as before.
        if let now, let missed, missed == fork, added != fork, recorded.path[fork...].contains(now) {
            if replay.failure == nil || !bench.has(recorded.path[missed]) || !replay.unfinished.contains(fork) {
                return (Finding(.skippedStep, at: recorded.path[missed].elementID), "")
            }
        }
        if let added, replay.incident?.elementID != replay.path[added].elementID {
            let step = replay.path[added]
            let isWaiting = replay.unfinished.contains(added)
            if isWaiting, recorded.lacks(step) { return (Finding(.newStep, at: step.elementID), "") }
            // What follows a step that waits is missing anyway.
            let instead = missed.map { recorded.path[$0] }.flatMap { added == fork ? (missed == fork ? $0 : nil) : $0 }
            return (Finding(instead == nil ? .addedStep : .otherStep, at: step.elementID, instead?.elementID), "")
        }
        if let incident = replay.incident { return (Finding(.incident, at: incident.elementID), incident.message) }
        let waiting = replay.unfinished.max().map { replay.path[$0].elementID }
        if replay.failure?.isRejection == true, let waiting { return (Finding(.refused, at: waiting), detail) }
        let missing = missed.map { recorded.path[$0].elementID }
        if let missing, replay.timers.contains(missing) { return (Finding(.laterTimer, at: missing), "") }
        if let now, let then, missed == fork { return (Finding(.otherStep, at: now.elementID, then.elementID), "") }
        if let waiting, replay.state == "ACTIVE" { return (Finding(.waits, at: waiting), detail) }
        return (Finding(missing == nil ? .waits : .skippedStep, at: missing ?? replay.path.last?.elementID), detail)
    }

    /// The variables that it ends with otherwise. New ones are no difference.
    var changedVariables: [String] {
        recorded.variables.members.filter { replay.variables[$0.key]?.isEquivalent(to: $0.value) != true }.map(\.key)
    }

    /// The place of the first step that the other path has less often.
    private static func firstSurplus(_ path: [PathStep], _ other: [PathStep]) -> Int? {
        var counts = Dictionary(other.map { ($0, 1) }, uniquingKeysWith: +)
        return path.firstIndex { step in
            counts[step, default: 0] -= 1
            return counts[step, default: 0] < 0
        }
    }
}

extension TestBench {
    fileprivate func has(_ step: PathStep) -> Bool {
        processes.contains { $0.model.id == step.processID && $0.model.index(of: step.elementID) != nil }
    }
}
