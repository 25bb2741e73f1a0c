import CommandLineClient
import JSON

/// Finds the incidents in the processes that a process has called, which a filter by its id does not match.
struct CalledIncidents {
    /// Instances that are read at each level of calls.
    private static let limit = 1_000

    let session: Session

    /// One line for each called process with open incidents. Empty if the caller may not read instances.
    func notes(below processID: String) async throws -> [String] {
        do {
            let (counts, isComplete) = try await self.count(below: processID)
            return counts.sorted { $0.key < $1.key }.map { id, count in
                let number = (isComplete ? "" : "at least ") + "\(count) open incident\(count == 1 ? "" : "s")"
                return TerminalText.sanitized(
                    "Warning: the called process \(id) has \(number), which this command leaves. Run: thalweg resolve "
                        + "--process \(id)"
                )
            }
        } catch let failure as ClientFailure where failure.status == 403 {
            return []
        }
    }

    private func count(below processID: String) async throws -> (counts: [String: Int], isComplete: Bool) {
        var counts: [String: Int] = [:]
        var isComplete = true
        // An instance also counts as having the incidents of what it has called.
        var level = try await self.withIncident("processDefinitionId", .string(processID))
        while !level.isEmpty {
            if level.count == Self.limit { isComplete = false }
            level = try await self.withIncident("parentProcessInstanceKey", Self.keys(of: level))
            // Recursive calls match the command's own filter.
            level.removeAll { $0.text("processDefinitionId") == processID }
            guard !level.isEmpty else { break }
            var search = SearchRequest(collection: "/incidents", subject: "incidents")
            search.filter["state"] = .string("ACTIVE")
            search.filter["processInstanceKey"] = Self.keys(of: level)
            let incidents = try await self.items(of: search)
            if incidents.count == Self.limit { isComplete = false }
            for incident in incidents { counts[incident.text("processDefinitionId"), default: 0] += 1 }
        }
        return (counts, isComplete)
    }

    private func withIncident(_ field: String, _ value: JSONValue) async throws -> [JSONValue] {
        var search = SearchRequest(collection: "/process-instances", subject: "process instances")
        search.filter["hasIncident"] = .bool(true)
        search.filter[field] = value
        return try await self.items(of: search)
    }

    private func items(of search: SearchRequest) async throws -> [JSONValue] {
        try SearchPage(try await self.session.connection.send(search.page(limit: Self.limit))).items
    }

    private static func keys(of instances: [JSONValue]) -> JSONValue {
        JSONValue(members: ["$in": .array(instances.map { .string($0.text("processInstanceKey")) })])
    }
}
