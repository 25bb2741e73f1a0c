import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Cluster-wide settings: cluster variables, global task listeners and the engine's options.
enum SettingRoutes {
    private typealias Action = Command.ChangeSetting.Action

    private static let nameShape = Shape.matching("^[a-zA-Z0-9_~@.+-]{1,256}$")
    private static let listenerShape: Shape = [
        "type": .name, "eventTypes": [.words(GlobalListenerRecord.eventNames)],
        "retries?": .integer(in: 1...Int64(Int32.max)), "afterNonGlobal?": .boolean, "priority?": .integer(in: 0...100),
    ]

    static let routes: [Route] =
        variableRoutes("/v2/cluster-variables/global", of: "the cluster")
        + variableRoutes("/v2/cluster-variables/tenants/{tenantId}", of: "a tenant") + otherRoutes

    private static func variableRoutes(_ path: String, of owner: String) -> [Route] {
        let (content, item): (Shape, Shape) = (["value": .anything, "metadata?": .variables], .item(.clusterVariable))
        let (creation, one) = (content.and(["name": nameShape, "kind?": .words(["JSON"])]), path + "/{name}")
        func need(_ verb: String) -> RouteNeed { .oneOf([.clusterVariable(verb)]) }
        return [
            Route(
                .POST,
                path,
                "Create a variable of \(owner)",
                needs: need("CREATE"),
                audit: .variable.action("CREATE"),
                takes: creation,
                gives: item
            ) { try await putVariable(.create, $0) },
            Route(.GET, one, "Get a variable of \(owner)", needs: need("READ"), audit: .variable, gives: item) {
                try await variable($0)
            },
            Route(
                .PUT,
                one,
                "Change a variable of \(owner)",
                needs: need("UPDATE"),
                audit: .variable,
                takes: content,
                gives: item
            ) { try await putVariable(.update, $0) },
            Route(.DELETE, one, "Delete a variable of \(owner)", needs: need("DELETE"), audit: .variable) { call in
                let variable = ClusterVariableRecord(name: try nameInPath(call), tenantID: try tenantID(call))
                return try await call.perform(.changeSetting(.delete, .variable(variable)))
            },
        ]
    }

    private static let otherRoutes: [Route] = [
        Route.search(
            "/v2/cluster-variables/search",
            .clusterVariable,
            needs: .login,
            audit: .variable,
            flags: ["truncateValues"]
        ),
        Route(
            .POST,
            "/v2/global-task-listeners",
            "Create a listener for all user tasks",
            needs: .oneOf([.globalListener("CREATE")]),
            audit: .cluster.action("CREATE"),
            takes: listenerShape.and(["id": nameShape]),
            gives: .item(.globalListener),
            status: 201
        ) { try await putListener(.create, $0) },
        Route.search("/v2/global-task-listeners/search", .globalListener, needs: .login),
        Route(
            .GET,
            "/v2/global-task-listeners/{id}",
            "Get a global task listener",
            needs: .oneOf([.globalListener("READ")]),
            gives: .item(.globalListener)
        ) { call in
            let id = try nameInPath(call)
            return try await call.item(
                of: .globalListener,
                named: id,
                where: [View.globalListener.equals("id", .text(id))]
            )
        },
        Route(
            .PUT,
            "/v2/global-task-listeners/{id}",
            "Change a global task listener",
            needs: .oneOf([.globalListener("UPDATE")]),
            takes: listenerShape,
            gives: .item(.globalListener)
        ) { try await putListener(.update, $0) },
        Route(
            .DELETE,
            "/v2/global-task-listeners/{id}",
            "Delete a global task listener",
            needs: .oneOf([.globalListener("DELETE")])
        ) { call in
            let listener = GlobalListenerRecord(listenerID: try nameInPath(call))
            return try await call.perform(.changeSetting(.delete, .listener(listener)))
        },
        Route(
            .GET,
            "/thalweg/v1/engine-options",
            "Get the engine's options",
            needs: .cluster(.readSystem),
            gives: ShownEngineOptions.shape
        ) { try await options($0) },
        Route(
            .PUT,
            "/thalweg/v1/engine-options",
            "Set the engine's options",
            needs: .cluster(.updateSystem),
            takes: EngineOptionsRequest.shape
        ) { call in
            let body = try call.message(EngineOptionsRequest.self)
            let options = EngineOptionsRecord(hasUniqueBusinessIDs: body.hasUniqueBusinessIDs)
            return try await call.perform(.changeSetting(.update, .options(options)))
        },
    ]

    // MARK: Cluster variables

    private static let metadataLimit = 100

    /// The tenant in the path; nil for the whole cluster.
    private static func tenantID(_ call: Call) throws(Problem) -> String? {
        let segments = call.segments
        return segments[2] == "tenants" ? try call.tenantID(named: segments[3]) : nil
    }

    private static func variable(_ call: Call) async throws -> Response {
        let (name, view) = (try nameInPath(call), View.clusterVariable)
        let scope =
            try tenantID(call).map { view.equals("tenantId", .text($0)) } ?? view.equals("scope", .text("GLOBAL"))
        return try await call.item(of: view, named: name, where: [view.equals("name", .text(name)), scope])
    }

    private static func putVariable(_ action: Action, _ call: Call) async throws -> Response {
        let body = try call.object()
        guard try body.word("kind", of: ["JSON", "SECRET_REFERENCE"]) != "SECRET_REFERENCE" else {
            throw Problem.invalid("Secrets are not supported by this version of Thalweg. Use the kind 'JSON'")
        }
        let variable = ClusterVariableRecord(
            name: try action == .create ? checked(try body.requiredString("name")) : nameInPath(call),
            tenantID: try tenantID(call),
            value: try body.requiredValue("value"),
            metadata: try metadata(in: body)
        )
        call.note?.set(entity: variable.name)
        _ = try await call.perform(.changeSetting(action, .variable(variable)))
        let row = ViewRow(values: [
            .null, .text(variable.name), .text(String(decoding: variable.value, as: UTF8.self)),
            .text(variable.tenantID == nil ? "GLOBAL" : "TENANT"), ViewValue(text: variable.tenantID),
            .text(String(decoding: variable.metadata, as: UTF8.self)),
        ])
        return .item(row, .clusterVariable)
    }

    /// A JSON object of strings and numbers.
    private static func metadata(in body: RequestObject) throws(Problem) -> [UInt8] {
        let document = try body.variables("metadata")
        let isPlain = document.entries.allSatisfy { "\"-0123456789".utf8.contains($0.value.first ?? 0) }
        guard isPlain, document.entries.count <= metadataLimit else {
            throw .invalid("'metadata' must have at most \(metadataLimit) strings and numbers, and nothing else")
        }
        var writer = JSONWriter()
        writer.variables(document)
        return writer.bytes
    }

    // MARK: Listeners and options

    private static func putListener(_ action: Action, _ call: Call) async throws -> Response {
        let body = try call.object()
        var listener = GlobalListenerRecord(
            listenerID: try action == .create ? checked(try body.requiredString("id")) : nameInPath(call),
            jobType: try body.requiredString("type"),
            eventTypes: try eventTypes(in: body)
        )
        guard listener.jobType.utf8.count <= nameLimit else {
            let count = listener.jobType.utf8.count
            throw Problem.invalid("A job type must have at most \(nameLimit) bytes, not \(count)")
        }
        listener.retries = try body.integer("retries", in: 1...Int32.max) ?? listener.retries
        listener.isAfterModel = try body.bool("afterNonGlobal") ?? listener.isAfterModel
        listener.priority = try body.integer("priority", in: Int32(0)...100) ?? listener.priority
        _ = try await call.perform(.changeSetting(action, .listener(listener)))
        let events = JSONValue.array(listener.eventTypes.map { .string($0) }).serialized()
        let row = ViewRow(values: [
            .null, .text(listener.listenerID), .text(listener.jobType), .text(String(decoding: events, as: UTF8.self)),
            .integer(Int64(listener.retries)), .integer(listener.isAfterModel ? 1 : 0),
            .integer(Int64(listener.priority)),
        ])
        return .item(row, .globalListener, status: action == .create ? 201 : 200)
    }

    private static func eventTypes(in body: RequestObject) throws(Problem) -> [String] {
        let known = GlobalListenerRecord.eventNames
        let names = try (body.strings("eventTypes", limit: known.count) ?? []).map { known.word(matching: $0) ?? $0 }
        guard !names.isEmpty, names.allSatisfy({ known.contains($0) }) else {
            let found = names.first { !known.contains($0) }.map { Problem.quoted($0) } ?? "none"
            throw .invalid("'eventTypes' must have some of \(known.joined(separator: ", ")), but has \(found)")
        }
        return names
    }

    private static func options(_ call: Call) async throws -> Response {
        let row = try await call.queries {
            try await $0.row(.engineOptions, key: EngineOptionsRecord.key, consistency: $1)
        }
        let isSet = row?.values[View.engineOptions.position("uniqueBusinessIds")] == .integer(1)
        return try Response.message(ShownEngineOptions(hasUniqueBusinessIDs: isSet)).answering(call)
    }

    // MARK: Names

    private static let nameLimit = 256

    private static func nameInPath(_ call: Call) throws(Problem) -> String { try checked(call.segments.last ?? "") }

    /// `^[a-zA-Z0-9_~@.+-]{1,256}$`
    private static func checked(_ name: String) throws(Problem) -> String {
        let isValid = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_~@.+-".contains($0)) }
        guard isValid, name.utf8.count <= nameLimit else {
            throw .invalid(
                "The name \(Problem.quoted(name)) is not valid. Use 1 to \(nameLimit) letters, digits or '_~@.+-'"
            )
        }
        return name
    }

}
