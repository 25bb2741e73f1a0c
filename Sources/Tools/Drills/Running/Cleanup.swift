import JSON
import ProcessKit

/// Deletes the models of drills, with their instances. It names nothing but the keys of those models.
struct Cleanup {
    private static let patience = 120.0

    let cluster: RunningCluster

    /// - Returns: how many instances there were.
    func delete(_ drills: [LoadNames]) throws -> Int {
        let own = Set(drills.flatMap(\.allProcesses))
        let like = JSONValue(members: ["$like": .string(LoadNames.runningPrefix + "*")])
        let filter = ["processDefinitionId": like, "state": .string("ACTIVE")]
        let definitions = try self.search("process-definitions", filter, limit: 10_000).items
        var total = 0
        for definition in definitions where own.contains(definition.text("processDefinitionId")) {
            let key = definition.text("processDefinitionKey")
            let all = ["processDefinitionKey": JSONValue.string(key)]
            let active = all.merging(["state": .oneOf(["ACTIVE", "SUSPENDED"])]) { own, _ in own }
            total += try self.count(all)
            if try self.count(active) > 0 {
                let body = JSONValue(members: ["filter": .filter(all)])
                try self.cluster.require(.post("/v2/process-instances/cancellation", body), "cancel the instances")
                try self.awaitNone(active, "canceled")
            }
            let body = JSONValue(members: ["deleteHistory": .bool(true)])
            try self.cluster.require(.post("/v2/resources/\(key)/deletion", body), "delete a model of the drill")
            try self.awaitNone(all, "deleted")
        }
        return total
    }

    private func search(_ kind: String, _ filter: [String: JSONValue], limit: Int64) throws -> JSONValue {
        let body = JSONValue(members: ["filter": .filter(filter), "page": JSONValue(members: ["limit": .int(limit)])])
        return try self.cluster.require(.post("/v2/\(kind)/search", body), "find the drill's \(kind)")
    }

    private func count(_ filter: [String: JSONValue]) throws -> Int {
        Int(try self.search("process-instances", filter, limit: 1)["page"].integer("totalItems") ?? 0)
    }

    private func awaitNone(_ filter: [String: JSONValue], _ what: String) throws {
        let isDone = try waitFor(seconds: Self.patience, every: 0.2) { try self.count(filter) == 0 ? true : nil }
        if isDone == nil { throw DrillFailure("The drill's instances were not \(what) in time") }
    }
}

extension JSONValue {
    static func filter(_ conditions: [String: JSONValue]) -> JSONValue {
        var object = JSONObject()
        for (field, value) in conditions.sorted(by: { $0.key < $1.key }) { object.set(field, value) }
        return .object(object)
    }

    static func oneOf(_ texts: some Sequence<String>) -> JSONValue {
        JSONValue(members: ["$in": .array(texts.map { .string($0) })])
    }
}
