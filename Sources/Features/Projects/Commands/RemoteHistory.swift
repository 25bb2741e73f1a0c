import CommandLineClient
import JSON

/// Reads histories through the public API.
struct RemoteHistory: HistorySource {
    let session: Session

    func items(_ rows: HistoryRows, where field: String?, in values: [String]) async throws -> [JSONValue] {
        let root = [.bindings, .resources].contains(rows) ? APIRequest.ownRoot : APIRequest.standardRoot
        let query = [.variables, .clusterVariables].contains(rows) ? "?truncateValues=false" : ""
        var items: [JSONValue] = []
        for value in field == nil ? [""] : values {
            var filter = JSONObject()
            if let field { filter.set(field, .string(value)) }
            items += try await session.all("/\(rows.rawValue)/search\(query)", root: root, where: .object(filter))
        }
        return items
    }

    func content(ofProcess key: String) async throws -> [UInt8] {
        try await Tenant(session: session).content(key, kind: ItemID.process)
    }

    func content(ofResource key: String) async throws -> [UInt8] {
        try await Tenant(session: session).content(key, kind: ItemID.file)
    }

    func events(of instances: [JSONValue], keys: [String]) async throws -> (events: [KeptEvent], isCutShort: Bool) {
        var (events, body) = ([KeptEvent](), JSONFields(texts: ["after": instances.map { $0.text("startDate") }.min()]))
        (body["processInstanceKeys"], body["limit"]) = (.array(keys.map { .string($0) }), .integer(10_000))
        var running = Set(instances.map { $0.text("processInstanceKey") })
        while true {
            let request = APIRequest(.post, "events", "read", root: APIRequest.ownRoot, body: body, about: "the events")
            let page = try await session.connection.send(request)
            guard page.member("unavailableGroups")?.arrayValue?.isEmpty != false else {
                throw ClientFailure(
                    code: .unavailable,
                    message: "Some events cannot be read now. Check: thalweg status"
                )
            }
            for item in try SearchPage(page).items where KeptEvent.isWanted(item.text("type")) {
                let type = item.text("type")
                events.append(KeptEvent(instanceKey: item.text("partitionkey"), type: type, json: item.serialized()))
                if ["thalweg.instance.completed", "thalweg.instance.terminated"].contains(type) {
                    running.remove(item.text("subject"))
                }
            }
            if running.isEmpty || page.member("hasMore") != .bool(true) { return (events, false) }
            body["after"] = page.member("cursor")
        }
    }
}
