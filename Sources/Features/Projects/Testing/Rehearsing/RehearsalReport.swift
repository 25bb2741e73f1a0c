import CommandLineClient
import JSON

/// The instances of a rehearsal, counted by their first difference.
package struct RehearsalReport: Sendable {
    package enum Result: String, CaseIterable, Sendable {
        case different = "DIFFERENT"
        case unknown = "UNKNOWN"
        case same = "SAME"
    }

    private struct Group {
        let processID: String
        let finding: Finding
        var count = 0
        let example: RehearsedExample
    }

    private struct Name: Hashable {
        let processID: String
        let finding: Finding
    }

    private let processIDs: [String]
    private var counts: [Result: Int] = [:]
    private var groups: [Name: Group] = [:]

    /// - Parameter processIDs: of the processes that the change affects.
    init(processIDs: [String]) { self.processIDs = processIDs }

    /// - Parameter outcome: nil if nothing differs.
    mutating func add(_ instance: JSONValue, _ outcome: Comparison.Outcome?) {
        counts[outcome?.finding.reason.result ?? .same, default: 0] += 1
        guard let (finding, detail) = outcome else { return }
        let name = Name(processID: instance.text("processDefinitionId"), finding: finding)
        if groups[name] == nil {
            let example = RehearsedExample(
                instanceKey: instance.text("processInstanceKey"),
                businessID: instance.member("businessId")?.stringValue,
                detail: detail
            )
            groups[name] = Group(processID: name.processID, finding: finding, example: example)
        }
        groups[name]?.count += 1
    }

    var summary: RehearsalSummary {
        let items = Result.allCases.flatMap { result in
            groups.values.filter { $0.finding.reason.result == result }.sorted {
                ($1.count, $0.processID, $0.finding.text) < ($0.count, $1.processID, $1.finding.text)
            }
        }
        .map { group in
            RehearsedGroup(
                result: group.finding.reason.result.rawValue,
                count: group.count,
                processID: group.processID,
                reason: group.finding.reason.rawValue,
                elementID: group.finding.elementID,
                other: group.finding.other,
                text: group.finding.text,
                example: group.example
            )
        }
        return RehearsalSummary(
            processIDs: processIDs,
            instances: counts.values.reduce(0, +),
            same: counts[.same] ?? 0,
            different: counts[.different] ?? 0,
            unknown: counts[.unknown] ?? 0,
            groups: items
        )
    }
}
