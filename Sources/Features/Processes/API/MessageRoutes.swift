import HTTPAPI
import HTTPMessages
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
    ]

    @Sendable
    private static func publish(_ call: Call) async throws -> Response {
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
        let answer = try await call.submit(.correlateMessage(command))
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
}
