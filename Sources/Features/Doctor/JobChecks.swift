import Basics
import BuiltInJobs
import CommandLineClient
import HTTPAPI
import JSON
import JobSchema
import StateMachine

/// Finds job types that nobody serves. Runners say what they take; a worker shows only by the jobs that it has had.
struct JobChecks {
    private static let typeLimit = 200
    private static let recentMilliseconds: Int64 = 300_000
    /// Three reports of a runner.
    private static let silentMilliseconds: Int64 = 90_000
    /// People do these.
    private static let userTaskType = "io.camunda.zeebe:userTask"

    let connection: ServerConnection

    func all() async throws -> [Diagnosis] {
        let (served, abandoned) = try await typesOfRunners()
        var reasons = try await builtInTypesOfModels().mapValues { "Process '\($0)' needs one." }
        for type in try await waitingTypes() { reasons[type] = "Some are waiting." }
        var found: [Diagnosis] = []
        for (type, reason) in reasons.sorted(by: { $0.key < $1.key }) where !served.contains(type) {
            // The last jobs of a dead runner are no sign of a worker.
            if !abandoned.contains(type), try await hasWorker(type) { continue }
            let fix =
                type.hasPrefix(JobDeclaration.typePrefix)
                ? "Start a runner with the job's label, and allow the hosts, folders or commands that it needs."
                : "Start a worker for this type, enable its plug-in, or check the type's spelling."
            found.append(Diagnosis("jobs", "No runner or worker takes jobs of type '\(type)'. \(reason)", fix: fix))
        }
        return found
    }

    private func search(
        _ collection: String,
        root: String = APIRequest.standardRoot,
        _ filter: [String: JSONValue] = [:],
        limit: Int
    )
        async throws -> [JSONValue]
    {
        var search = SearchRequest(collection: "/" + collection, subject: collection, root: root)
        for (name, condition) in filter { search.filter[name] = condition }
        var (items, cursor) = ([JSONValue](), String?.none)
        repeat {
            let page = try await SearchPage(connection.send(search.page(limit: limit, after: cursor)))
            items += page.items
            cursor = page.items.isEmpty ? nil : page.endCursor
        } while cursor != nil && items.count < limit
        return items
    }

    /// Of the runners that report, and of those that have fallen silent. These stay listed for a day.
    private func typesOfRunners() async throws -> (served: Set<String>, abandoned: Set<String>) {
        var served: Set<String> = []
        var abandoned: Set<String> = []
        // Times in this form sort as text.
        let oldest = DateTime.text(SystemClock.now.rawValue - Self.silentMilliseconds)
        for runner in try await search("runners", root: APIRequest.ownRoot, limit: .max)
        where runner.member("isPaused")?.boolValue != true {
            func list(_ name: String) -> [String] {
                (runner.member("settings")?.member(name)?.arrayValue ?? []).compactMap(\.stringValue)
            }
            for suffix in [""] + list("labels").map({ "@" + $0 }) {
                let types = list("kinds").map { JobDeclaration.typePrefix + $0 + suffix }
                if runner.text("seenAt") < oldest { abandoned.formUnion(types) } else { served.formUnion(types) }
            }
        }
        return (served, abandoned)
    }

    /// With one process that uses each. A nightly job should not have to fail first.
    private func builtInTypesOfModels() async throws -> [String: String] {
        let kinds = Set(BuiltInJobs.declarations.map(\.name))
        let attribute = /taskDefinition[^>]*\stype=["'](thalweg:([a-z-]+)(?:@[A-Za-z0-9._-]+)?)["']/
        var types: [String: String] = [:]
        for definition in try await search("process-definitions", ["isLatestVersion": .bool(true)], limit: .max) {
            let key = definition.text("processDefinitionKey")
            let model = try await connection.response(
                to: APIRequest(.get, "process-definitions", key, "xml", about: "a model")
            )
            for match in String(decoding: model.body, as: UTF8.self).matches(of: attribute)
            where kinds.contains(String(match.2)) {
                types[String(match.1)] = definition.text("processDefinitionId")
            }
        }
        return types
    }

    private func waitingTypes() async throws -> [String] {
        var types = [Self.userTaskType]
        while types.count <= Self.typeLimit {
            let others = JSONValue(members: ["$notIn": .array(types.map(JSONValue.string))])
            let jobs = try await search("jobs", ["state": .string("CREATED"), "type": others], limit: 100)
            guard !jobs.isEmpty else { break }
            types += Set(jobs.map { $0.text("type") })
        }
        return Array(types.dropFirst())
    }

    /// Whether a job of this type is held now, or has been lately.
    private func hasWorker(_ type: String) async throws -> Bool {
        func after(_ time: Int64) -> JSONValue { JSONValue(members: ["$gt": .string(DateTime.text(time))]) }
        let now = SystemClock.now.rawValue
        let done = JSONValue(members: ["$in": .array(["COMPLETED", "FAILED", "ERROR_THROWN"].map(JSONValue.string))])
        for signs in [
            ["deadline": after(now)], ["state": done, "lastUpdateTime": after(now - Self.recentMilliseconds)],
        ] {
            if try await !search("jobs", signs.merging(["type": .string(type)]) { $1 }, limit: 1).isEmpty {
                return true
            }
        }
        return false
    }
}
