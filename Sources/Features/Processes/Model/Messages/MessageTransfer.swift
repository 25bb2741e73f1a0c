package import Records

/// A message in transit to a subscription in another group.
package struct MessageTransfer: Hashable, Sendable {
    /// Of the sender's `MessageDeliveryRecord`.
    package var deliveryKey: Key
    package var subscriptionKey: Key
    /// The key that clients know the message by.
    package var messageKey: Key
    /// Empty in the outbox: the delivery has them.
    package var variables: VariableDocument

    package init(deliveryKey: Key, subscriptionKey: Key, messageKey: Key, variables: VariableDocument) {
        self.deliveryKey = deliveryKey
        self.subscriptionKey = subscriptionKey
        self.messageKey = messageKey
        self.variables = variables
    }
}

extension MessageTransfer: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(deliveryKey)
        writer.write(subscriptionKey)
        writer.write(messageKey)
        writer.write(variables)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(
            deliveryKey: try reader.key(),
            subscriptionKey: try reader.key(),
            messageKey: try reader.key(),
            variables: try reader.variables()
        )
    }
}
