import Basics
package import HTTPAPI
import ProcessEngine

/// Changes of a running instance's state that are recorded with their author and reason.
enum StateChangeRoutes {
    static let routes: [Route] = [
        route("variables", .variables, "Set variables", .updateInstance, "UPDATE", VariableChangeRequest.self) {
            $0.variables = $1.variables
        },
        route("repetition", .repetition, "Run an activity again", .modifyInstance, "MODIFY", RepetitionRequest.self) {
            $0.elementID = $1.elementID
        },
        route("rewind", .rewind, "Go back to a node or region", .modifyInstance, "MODIFY", RewindRequest.self) {
            ($0.elementID, $0.compensates) = ($1.elementID, $1.compensates)
        },
        route(
            "rebinding",
            .rebinding,
            "Bind another provider to a service node",
            .updateInstance,
            "UPDATE",
            RebindingRequest.self
        ) {
            $0.elementID = $1.elementID
            $0.provider = $1.provider
        },
        route("termination", .termination, "Terminate an instance", .cancelInstance, "CANCEL", TerminationRequest.self)
        {
            $0.compensates = $1.compensates ?? false
        },
        Route.search(
            "/thalweg/v1/authorization-decisions/search",
            .authorizationDecision,
            needs: .login,
            audit: .processInstance
        ),
    ]

    private static func route<Body: APIMessage>(
        _ name: String,
        _ kind: ChangeInstanceState.Kind,
        _ summary: String,
        _ permission: Permission,
        _ action: String,
        _ type: Body.Type,
        read: @escaping @Sendable (inout ChangeInstanceState, Body) -> Void
    ) -> Route {
        Route(
            .POST,
            "/thalweg/v1/process-instances/{processInstanceKey}/" + name,
            summary + ", and record the reason",
            needs: .oneOf([permission]),
            audit: .processInstance.action(action),
            takes: Body.shape,
            gives: ["tenantId": .tenant, "changeKey": .key]
        ) { call in
            let key = try call.key("processInstanceKey")
            let body = try call.object(isRequired: kind != .termination)
            var command = ChangeInstanceState(kind, of: key, reason: try call.reason(in: body))
            read(&command, try Body(request: body))
            return try await call.make(Command(command), keyName: "changeKey")
        }
    }
}

extension Call {
    private static let reasonBytes = 1_000

    /// The reason for a change, which goes into the audit log; empty if the request has none.
    package func reason(in body: RequestObject) throws(Problem) -> String {
        let reason = try body.string("reason") ?? ""
        guard reason.utf8.count <= Self.reasonBytes else {
            throw .invalid("The 'reason' is longer than \(Self.reasonBytes) bytes. Shorten it")
        }
        if !reason.isEmpty { self.note?.set(description: reason) }
        return reason
    }

    /// The losses that the caller accepts in a change of the model; nil if there are none.
    package func accepted(in body: RequestObject) throws(Problem) -> String? {
        let names = try body.strings("accept", limit: 100) ?? []
        do {
            return names.isEmpty ? nil : try ChangeOptions.accepting(names)
        } catch {
            throw .invalid(error.reason)
        }
    }
}
