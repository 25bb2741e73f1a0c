import CommandLineClient
package import JSON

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
        let example: JSONValue
    }

    private struct Name: Hashable {
        let processID: String
        let finding: Finding
    }

    package static var reasons: [String] { Finding.Reason.allCases.map(\.rawValue) }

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
            let example = JSONValue(members: [
                "processInstanceKey": .string(instance.text("processInstanceKey")),
                "businessId": instance.member("businessId") ?? .null, "detail": .string(detail),
            ])
            groups[name] = Group(processID: name.processID, finding: finding, example: example)
        }
        groups[name]?.count += 1
    }

    package var json: JSONValue {
        let items = Result.allCases.flatMap { result in
            groups.values.filter { $0.finding.reason.result == result }.sorted {
                ($1.count, $0.processID, $0.finding.text) < ($0.count, $1.processID, $1.finding.text)
            }
        }
        .map { group in
            JSONValue(members: [
                "result": .string(group.finding.reason.result.rawValue), "count": .integer(group.count),
                "processDefinitionId": .string(group.processID), "reason": .string(group.finding.reason.rawValue),
                "elementId": group.finding.elementID.map { .string($0) } ?? .null,
                "other": group.finding.other.map { .string($0) } ?? .null, "text": .string(group.finding.text),
                "example": group.example,
            ])
        }
        return JSONValue(members: [
            "processDefinitionIds": .array(processIDs.map { .string($0) }),
            "instances": .integer(counts.values.reduce(0, +)), "same": .integer(counts[.same] ?? 0),
            "different": .integer(counts[.different] ?? 0), "unknown": .integer(counts[.unknown] ?? 0),
            "groups": .array(items),
        ])
    }
}
