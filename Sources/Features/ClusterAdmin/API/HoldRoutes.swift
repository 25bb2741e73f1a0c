import Basics
import Gateway
import HTTPAPI
import JSON
import Node
import StateMachine

/// Showing and lifting the hold.
enum HoldRoutes {
    static let routes: [Route] = [
        // Whoever gets no jobs may know why.
        Route(
            .GET,
            "/thalweg/v1/cluster/hold",
            "Ask whether this node is held, and why",
            needs: .login,
            gives: ["isHeld": .boolean, "cause reason originalClusterId": .text.orNull],
            handler: show
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/hold/lift",
            "Let a held cluster act on the world. `retireOriginal` takes the id of the cluster that it replaces",
            needs: .administrator,
            takes: ["retireOriginal?": .text],
            gives: ["wasHeld": .boolean, "unreachedNodes": [.integer], "retiredIn?": [.text], "isSigned?": .boolean],
            handler: lift
        ),
    ]

    @Sendable
    private static func show(_ call: Call) async throws -> Response {
        let standing = call.services[HoldService.self]?.hold.standing
        return .object { writer in
            writer.member("isHeld", standing != nil)
            writer.optionalMember("cause", standing?.cause)
            writer.optionalMember("reason", standing?.reason)
            writer.optionalMember("originalClusterId", call.services[HoldService.self]?.originalID)
        }
    }

    @Sendable
    private static func lift(_ call: Call) async throws -> Response {
        let original = try call.object(isRequired: false).string("retireOriginal")
        guard let service = call.services[HoldService.self] else { throw Problem.unsupported("The hold") }
        guard !service.hold.hasRunningNamesake else {
            let detail =
                "Another server with this one's identity still writes to its backup location. Stop one of the two. For "
                + "a copy that works beside its original, use 'thalweg restore --trial'"
            throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
        }
        let wasHeld = service.hold.isHeld
        var retired: (locations: [String], isSigned: Bool)?
        if let original { retired = try await retire(original, by: service) }
        let unreached: [UInt64]
        do {
            unreached = try await service.lift()
        } catch {
            let detail = "The hold is lifted, but may return with a restart. \(error). Fix that, and lift it again"
            throw Problem(status: 500, title: "INTERNAL_SERVER_ERROR", detail: detail)
        }
        return .object { writer in
            writer.member("wasHeld", wasHeld)
            writer.array("unreachedNodes", unreached) { writer, node in writer.int(node) }
            guard let retired else { return }
            writer.array("retiredIn", retired.locations) { writer, location in writer.string(location) }
            writer.member("isSigned", retired.isSigned)
        }
    }

    private static func retire(_ original: String, by service: HoldService) async throws
        -> (locations: [String], isSigned: Bool)
    {
        if let refusal = service.refusalToRetire { throw Problem(status: 409, title: "INVALID_STATE", detail: refusal) }
        guard original == service.originalID else {
            throw Problem.invalid(
                "This cluster was restored from \(service.originalID ?? ""), not from \(Problem.quoted(original))"
            )
        }
        do {
            return try await service.retireOriginal()
        } catch {
            throw Problem(status: 409, title: "INVALID_STATE", detail: "Nothing was retired or lifted. \(error)")
        }
    }
}
