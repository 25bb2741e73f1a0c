import JSON
import NIOHTTP1
import ProcessEngine

/// Messages.
enum MessageRoutes {
    static let routes = [
        Route(.POST, "/v2/messages/publication", publish),
        Route(.POST, "/v2/messages/correlation", correlate),
        Route.search("/v2/message-subscriptions/search", .messageSubscription),
        Route.search("/v2/correlated-message-subscriptions/search", .correlatedSubscription),
    ]

    @Sendable
    private static func publish(_ call: Call) async throws -> Response {
        let body = try call.object(allowed: [
            "name", "correlationKey", "timeToLive", "messageId", "variables", "tenantId", "businessId",
        ])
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
        let body = try call.object(allowed: ["name", "correlationKey", "variables", "tenantId", "businessId"])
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
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("tenantId", correlation.tenantID)
        writer.keyMember("messageKey", correlation.key)
        writer.keyMember("processInstanceKey", correlation.processInstanceKey)
        writer.endObject()
        return .json(writer)
    }
}
