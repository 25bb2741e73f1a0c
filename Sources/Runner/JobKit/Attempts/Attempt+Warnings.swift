package import JSON
package import JobSchema
import Synchronization

/// A warning that many rows may cause. It is reported once, with their number and the first of them.
package struct RowWarning: Sendable {
    fileprivate let name: WarningName
    fileprivate let problem: String
    fileprivate let advice: String
    fileprivate let row: Int?
    fileprivate let example: String
    fileprivate var count = 1

    /// - Parameters:
    ///   - problem: is the same for all rows that count together.
    ///   - row: nil where rows have no numbers, and may be evaluated repeatedly.
    package init(_ name: WarningName, _ problem: String, row: Int?, example: String, advice: String) {
        self.name = name
        self.problem = problem
        self.advice = advice
        self.row = row
        self.example = example
    }

    /// A later row may still have a name that is unknown so far.
    fileprivate var isCertain: Bool { name != .unknownName }

    fileprivate var text: String {
        var facts = [count == 1 ? "once" : "\(count) times"]
        if let row { facts = [count == 1 ? "row \(row)" : "\(count) rows, first row \(row)"] }
        if !example.isEmpty { facts.append(example) }
        return "\(problem) (\(facts.joined(separator: ": "))). \(advice)."
    }
}

/// The warnings of one attempt.
struct AttemptWarnings {
    fileprivate var given: [(name: WarningName, text: String)] = []
    /// Not given yet, because rows are still being counted.
    fileprivate var counted: [RowWarning] = []
}

extension JobFailure {
    package var isWarning: Bool { code == "WARNING" }

    /// For a target that commits in batches: a warning's failure also says how far the job has come.
    package func stating(written count: Int) -> JobFailure {
        guard isWarning else { return self }
        let rows = count == 0 ? "No rows were" : count == 1 ? "1 row was" : "\(count) rows were"
        return JobFailure(code, "\(text). \(rows) written before the step stopped", isFinal: true)
    }
}

extension Attempt {
    /// Of each name.
    private static let countedLimit = 20

    package var isStrict: Bool { warningPolicy.isStrict }

    /// Whether such a warning fails the job.
    package func stops(at name: WarningName) -> Bool { isStrict && !accepts(name) }

    /// Reports that data may be missing or wrong. The cluster and `thalweg bundle run` find the line by its start.
    /// A strict job fails at its next `checkWarnings`: before it publishes a file, and at its end.
    package func warn(_ text: String, as name: WarningName = .other) {
        let isNew = warnings.withLock { warnings in
            guard !warnings.given.contains(where: { $0.text == text }) else { return false }
            warnings.given.append((name, text))
            return true
        }
        guard isNew else { return }
        let line = String(text.map { $0.isNewline ? " " : $0 })
        note("\(accepts(name) ? "Accepted" : "Warning"): \(line) [\(name.rawValue)]")
    }

    /// Counts a row towards a warning, which is given when the rows have ended.
    package func count(_ warning: RowWarning) {
        warnings.withLock { warnings in
            if let index = warnings.counted.firstIndex(where: { $0.problem == warning.problem }) {
                warnings.counted[index].count += 1
            } else if warnings.counted.count(where: { $0.name == warning.name }) < Self.countedLimit {
                warnings.counted.append(warning)
            }
        }
    }

    /// Forgets the rows that were counted for a problem; with nil, for all problems.
    package func forgetCount(of problem: String? = nil) {
        warnings.withLock { $0.counted.removeAll { problem == nil || $0.problem == problem } }
    }

    /// Call it before a result leaves the job.
    ///
    /// - Parameter hasMoreRows: true before a batch that may not be the last.
    /// - Throws: `WARNING` if the job is strict, and has a warning that it does not accept.
    package func checkWarnings(hasMoreRows: Bool = false) throws {
        giveCounted { !hasMoreRows || $0.isCertain && stops(at: $0.name) }
        guard isStrict, case let all = unaccepted, let first = all.first else { return }
        let others = all.count > 1 ? " The log has \(all.count - 1) more." : ""
        let text = first.text + (first.text.hasSuffix(".") ? "" : ".")
        let advice = "The bundle is strict; if this is expected, add 'accept: [\(first.name.rawValue)]' to the step"
        throw JobFailure("WARNING", "\(text)\(others) \(advice)", isFinal: true)
    }

    /// The job's result, with `warnings` if there were any.
    package func withWarnings(_ result: JSONValue) -> JSONValue {
        giveCounted { _ in true }
        guard case let all = unaccepted, !all.isEmpty, var object = result.objectValue else { return result }
        object.set("warnings", .array(all.map { .string($0.text) }))
        return .object(object)
    }

    private func accepts(_ name: WarningName) -> Bool { warningPolicy.accepted.contains(name) }

    private var unaccepted: [(name: WarningName, text: String)] {
        warnings.withLock { $0.given }.filter { !accepts($0.name) }
    }

    private func giveCounted(_ isDue: (RowWarning) -> Bool) {
        for warning in warnings.withLock({ $0.counted }) where isDue(warning) {
            forgetCount(of: warning.problem)
            warn(warning.text, as: warning.name)
        }
    }
}
