import Records

extension View {
    /// The messages that wait for instances, without their variables.
    package static let bufferedMessage = View(
        "bufferedMessage",
        "buffered message",
        of: MessageRecord.table,
        [
            ViewField("messageKey", .key),
            ViewField("name", .string),
            ViewField("correlationKey", .string),
            ViewField("correlatedProcessIds", .json, in: .item),
            ViewField("tenantId", .string),
        ]
    )
}
