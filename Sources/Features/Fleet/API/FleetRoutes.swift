import Basics
import Gateway
import HTTPAPI
import StateMachine

/// Other clusters, which administrators reach through this node (`docs/internals/networking.md`).
enum FleetRoutes {
    /// The other cluster's response, whatever its type.
    private static let relayed = [Route.Success.other("*/*")]

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/fleet",
            "List the other clusters that this node reaches",
            needs: .administrator,
            gives: FleetListing.shape,
            handler: translating(list)
        ),
        Route(
            .PUT,
            "/thalweg/v1/fleet/{name}",
            "Add another cluster, or replace one",
            needs: .administrator,
            takes: FleetMemberSettings.shape,
            note: "It must be reachable",
            handler: translating(add)
        ),
        Route(
            .DELETE,
            "/thalweg/v1/fleet/{name}",
            "Remove another cluster",
            needs: .administrator,
            handler: translating(remove)
        ),
        // Three routes, so that the audit log records the changes but not every read.
        Route(
            .GET,
            "/thalweg/v1/fleet/{name}/relay",
            "Pass on the GET that the header Thalweg-Request names",
            needs: .administrator,
            answers: relayed,
            note: "502 if the cluster is unreachable or rejects the token",
            handler: translating { try await relay($0, allowing: { $0.method == "GET" }) }
        ),
        Route(
            .POST,
            "/thalweg/v1/fleet/{name}/search",
            "Pass on the search that Thalweg-Request names",
            needs: .administrator,
            answers: relayed,
            note: "For example `Thalweg-Request: POST /v2/jobs/search`",
            handler: translating { try await relay($0, allowing: \.isRead) }
        ),
        Route(
            .POST,
            "/thalweg/v1/fleet/{name}/relay",
            "Pass on the request that Thalweg-Request names",
            needs: .administrator,
            body: .multipart,
            answers: relayed,
            handler: translating { try await relay($0, allowing: { _ in true }) }
        ),
    ]

    /// Names the request to relay. A browser does not send this header for links or forms, so no response is ever
    /// rendered as a page.
    private static let requestField = "Thalweg-Request"
    /// Responses of any other media type are relayed as plain text.
    private static let mediaTypes = ["application/json", "application/problem+json", "text/xml"]

    private static func translating(_ handler: @escaping Route.Handler) -> Route.Handler {
        { call in
            do {
                return try await handler(call)
            } catch let failure as FleetFailure {
                throw Self.problem(failure)
            }
        }
    }

    private static func problem(_ failure: FleetFailure) -> Problem {
        switch failure {
        case .invalid(let reason): .invalid(reason)
        case .notAllowed(let reason): .forbidden(reason)
        case .unknown(let reason): .notFound(reason)
        case .unreachable(let reason): Problem(status: 502, title: "BAD_GATEWAY", detail: reason)
        }
    }

    private static func registry(_ call: Call) throws -> FleetRegistry {
        guard let fleet = call.services[FleetRegistry.self] else {
            throw Problem.forbidden("This node may reach no other cluster; start it with --fleet-allow and an address")
        }
        return fleet
    }

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let fleet = call.services[FleetRegistry.self]
        let items = (fleet?.members ?? []).map {
            ListedCluster(name: $0.name, colour: $0.colour?.rawValue, addresses: $0.addresses.map(\.description))
        }
        return .message(FleetListing(allowed: fleet?.allowed.map(\.description) ?? [], items: items))
    }

    @Sendable
    private static func add(_ call: Call) async throws -> Response {
        let fleet = try Self.registry(call)
        let body = try call.message(FleetMemberSettings.self)
        let member = try FleetMember(
            name: String(call.parameter),
            colour: body.colour,
            addresses: body.addresses,
            token: body.token,
            authority: body.authority
        )
        call.note?.set(related: member.addresses.map(\.description).joined(separator: " "))
        try await fleet.add(member)
        return .done()
    }

    @Sendable
    private static func remove(_ call: Call) async throws -> Response {
        try await Self.registry(call).remove(String(call.parameter))
        return .done()
    }

    private static func relay(_ call: Call, allowing isAllowed: (RelayedRequest) -> Bool) async throws -> Response {
        let fleet = try Self.registry(call)
        let member = try fleet.member(String(call.parameter))
        let line = call.request.header(Self.requestField) ?? ""
        var request = try RelayedRequest(line: line)
        guard isAllowed(request) else {
            throw Problem.invalid("This request may change something. Send it with POST to …/relay")
        }
        call.note?.set(related: line)
        request.fields = RelayedRequest.fieldNames.compactMap { name in call.request.header(name).map { (name, $0) } }
        request.body = call.request.body
        let reply = try await fleet.send(request, to: member)
        if reply.status == 200, reply.mediaType == "text/event-stream" { return try Self.stream(reply, call) }
        guard (200..<300).contains(reply.status) || (400..<600).contains(reply.status) else {
            throw FleetFailure.unreachable("Cluster '\(member.name)' answers \(reply.status); check its address")
        }
        guard reply.status != 204 else { return .done() }
        let mediaType = Self.mediaTypes.first { $0 == reply.mediaType } ?? "text/plain; charset=utf-8"
        var body = call.spooledBody()
        let rest = try await reply.body { try await body.add($0, inFront: false) }
        guard body.isEmpty else {
            if !rest.isEmpty { try await body.add(rest, inFront: false) }
            return Response(status: reply.status, contentType: mediaType, spooled: body)
        }
        var response = Response.bytes(rest, contentType: mediaType)
        response.status = reply.status
        return response
    }

    private static func stream(_ reply: RelayedReply, _ call: Call) throws -> Response {
        let permit = try call.backend.streams.take(for: call.access?.subject)
        return .events { write in
            await reply.passLines(to: { write($0) }) {
                await call.isStillAdmitted()
            }
            withExtendedLifetime(permit) {}
        }
    }
}
