import Basics
import Gateway
import HTTPAPI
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
            gives: HoldMessage.shape,
            handler: show
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/hold/lift",
            "Let a held cluster act on the world. `retireOriginal` takes the id of the cluster that it replaces",
            needs: .administrator,
            takes: HoldLiftRequest.shape,
            gives: LiftedHold.shape,
            handler: lift
        ),
    ]

    @Sendable
    private static func show(_ call: Call) async throws -> Response {
        let standing = call.services[HoldService.self]?.hold.standing
        var message = HoldMessage()
        (message.isHeld, message.cause, message.reason) = (standing != nil, standing?.cause, standing?.reason)
        message.originalClusterID = call.services[HoldService.self]?.originalID
        return .message(message)
    }

    @Sendable
    private static func lift(_ call: Call) async throws -> Response {
        let original = try call.message(HoldLiftRequest.self, isRequired: false).retireOriginal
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
        return .message(
            LiftedHold(
                wasHeld: wasHeld,
                unreachedNodes: unreached,
                retiredIn: retired?.locations,
                isSigned: retired?.isSigned
            )
        )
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
