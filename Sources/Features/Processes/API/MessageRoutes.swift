import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

enum MessageRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/messages/publication",
            "Publish a message, which may wait for an instance",
            needs: .oneOf([.publish]),
            audit: .processInstance.action("CREATE"),
            takes: Shape.payload.and(.noBusinessID).and([
                "name": .name, "correlationKey? messageId?": .text, "timeToLive?": .integer(from: 0),
            ]),
            gives: ["tenantId": .text, "messageKey": .key],
            handler: publish
        ),
        Route(
            .POST,
            "/v2/messages/correlation",
            "Hand a message to an instance that waits for it now",
            needs: .oneOf([.publish, .updateInstance]),
            audit: .processInstance.action("CREATE"),
            takes: Shape.payload.and(.noBusinessID).and(["name": .name, "correlationKey?": .text]),
            gives: ["tenantId": .text, "messageKey processInstanceKey": .key],
            handler: correlate
        ),
        Route.search("/v2/message-subscriptions/search", .messageSubscription, needs: .login),
        Route.search("/v2/correlated-message-subscriptions/search", .correlatedSubscription, needs: .login),
        Route.search("/thalweg/v1/message-lookups/search", .messageLookup, needs: .login),
        Route.search("/thalweg/v1/buffered-messages/search", .bufferedMessage, needs: .oneOf([.readInstance])),
    ]

    @Sendable
    private static func publish(_ call: Call) async throws -> Response {
        let call = try await call.forJob(ofKind: "message")
        let body = try call.object()
        try body.refuse("businessId")
        let messageID = try body.string("messageId")
        let command = Command.PublishMessage(
            name: try body.requiredString("name"),
            correlationKey: try body.string("correlationKey") ?? "",
            timeToLiveMilliseconds: try body.integer("timeToLive", in: 0...Int64.max) ?? 0,
            messageID: messageID == "" ? nil : messageID,
            variables: try body.variables(),
            tenantID: try body.tenantID()
        )
        if command.timeToLiveMilliseconds > 0 { try await call.checkQuota(of: command.tenantID, startsInstance: false) }
        return try await call.make(.publishMessage(command), keyName: "messageKey")
    }

    @Sendable
    private static func correlate(_ call: Call) async throws -> Response {
        let body = try call.object()
        try body.refuse("businessId")
        let command = Command.CorrelateMessage(
            name: try body.requiredString("name"),
            correlationKey: try body.string("correlationKey") ?? "",
            variables: try body.variables(),
            tenantID: try body.tenantID()
        )
        let answer: Answer
        do {
            answer = try await call.submit(.correlateMessage(command))
        } catch {
            throw await Self.explaining(error, call)
        }
        guard let correlation = answer.correlation else {
            throw Call.unexpectedAnswer(Command.CorrelateMessage.name)
        }
        call.note?.set(created: correlation.processInstanceKey, tenantID: correlation.tenantID)
        return .object { writer in
            writer.member("tenantId", correlation.tenantID)
            writer.keyMember("messageKey", correlation.key)
            writer.keyMember("processInstanceKey", correlation.processInstanceKey)
        }
    }

    /// A correlation can time out because of another group than its own, which its client would not guess.
    private static func explaining(_ problem: Problem, _ call: Call) async -> Problem {
        guard problem.status == 504 else { return problem }
        let groups = await call.backend.status.clusterStatus().groups.filter { $0.group != EngineGroups.cluster }
        let down = groups.filter { $0.leader == nil }.map { "\($0.group)" }
        guard !down.isEmpty, down.count < groups.count else { return problem }
        let names = down.prefix(10).joined(separator: ", ")
        var explained = problem
        explained.detail +=
            (down.count == 1 ? ". Group \(names) is down" : ". Groups \(names) are down")
            + ". A correlation waits for such a group if its instance is there, or an earlier message that it must "
            + "not overtake. It stays queued and can still take effect. Start the nodes that 'thalweg cluster status' "
            + "shows as down, and repeat the request only with the same Idempotency-Key"
        return explained
    }
}
