import BPMNModel

extension ModelBuilder {
    mutating func readMessageEvent(_ context: inout ElementContext, _ node: Int) {
        switch context.place {
        case .startEvent:
            let message = self.messageDefinition(of: node, needsCorrelationKey: false)
            self.checkReadsNoVariables(message?.name, at: node)
            // Every published message may start an instance, whatever its key.
            context.element.event = message.map { .message(MessageDefinition(name: $0.name, correlationKey: nil)) }
        case .intermediateThrowEvent, .endEvent: self.readJob(&context)
        default:
            context.element.event = self.messageDefinition(of: node, needsCorrelationKey: true).map { .message($0) }
        }
    }

    /// The message that an event definition or a receive task refers to.
    mutating func messageDefinition(of node: Int, needsCorrelationKey: Bool) -> MessageDefinition? {
        guard let reference = self.reference("messageRef", of: node) else {
            self.report(
                .messageMissing,
                at: node,
                "The reference to a message is missing.",
                advice: "Choose the message to wait for."
            )
            return nil
        }
        guard let messageNode = self.roots["message"]?[reference] else {
            self.reportDangling("messageRef", reference, kind: "a message of this file", at: node)
            return nil
        }
        guard let message = self.readMessage(messageNode) else { return nil }
        if needsCorrelationKey, message.correlationKey == nil {
            self.report(
                .correlationKey,
                at: node,
                "The message \(quoted(reference)) has no correlation key.",
                advice: "Set the correlation key of the subscription, for example '=orderId'."
            )
            return nil
        }
        return message
    }

    private mutating func readMessage(_ node: Int) -> MessageDefinition? {
        if let known = self.readMessages[node] { return known }
        var message: MessageDefinition?
        let key = self.readExtensions(of: node)[.subscription].flatMap { self.readCorrelationKey($0) }
        if let name = self.expression("name", of: node) {
            message = MessageDefinition(name: name, correlationKey: key)
        } else {
            self.report(
                .messageName,
                at: node,
                "The message has no name.",
                advice: "Set the name under which the message is published."
            )
        }
        self.readMessages[node] = .some(message)
        return message
    }

    private mutating func readCorrelationKey(_ node: Int) -> ModelExpression? {
        let key = self.expression("correlationKey", of: node)
        if case .literal(let text)? = key {
            self.report(
                .correlationKey,
                at: node,
                "The correlation key \(quoted(text)) is not a FEEL expression.",
                advice: "Begin the correlation key with '='."
            )
        }
        return key
    }

    mutating func reportDangling(_ attribute: String, _ reference: String, kind: String, at node: Int) {
        self.report(
            .danglingReference,
            at: node,
            "'\(attribute)' must name \(kind), but \(quoted(reference)) does not exist.",
            advice: "Correct the reference or remove the element."
        )
    }
}
