import Basics
import StateMachine

@testable import ProcessEngine

extension CodingSamples {
    static let lookup = MessageLookupRecord(
        key: key,
        subscriptionKey: other,
        messageName: "m",
        purpose: .resumption,
        state: .arrived,
        group: 2,
        oldestMessageKey: other
    )

    private static func postponed(_ event: PostponedEvent) -> InputPostponed {
        InputPostponed(PostponedInputRecord(key: key, rootInstanceKey: other, event: event))
    }

    private static func deferred(_ reply: Reply) -> ReplyDeferred {
        let awaited = Unsettled(key: other, group: 2, sequence: 3)
        return ReplyDeferred(DeferredReplyRecord(key: key, reply: reply, awaited: awaited, deadline: 4))
    }

    static var messageOrderEvents: [(name: String, event: any EventKind)] {
        let missed = MissedMessageRecord(key: key, name: "m", variables: variables, processIDs: ["p"])
        let steps = PostponedInputRecord(key: key, steps: [.complete(other)], jobs: [other])
        let sent = MessageTransfer(deliveryKey: key, subscriptionKey: other, messageKey: key, variables: variables)
        return [
            ("messageLookupOpened", MessageLookupOpened(lookup)),
            ("messageLookupChanged", MessageLookupChanged(lookup)),
            ("messageLookupClosed", MessageLookupClosed(key)),
            ("stepsPostponed", InputPostponed(steps)),
            ("triggerPostponed", postponed(.trigger(elementID: "e", host: key, variables: variables, part: other))),
            ("messagePostponed", postponed(.message(sent, keeper: 2))),
            ("postponedInputTaken", PostponedInputTaken(key)),
            ("answerDeferred", deferred(Reply(.done, to: .client("r")))),
            ("takenDeferred", deferred(.taken(keeper: 2, delivery: key, by: other, ended: key))),
            ("acknowledgementDeferred", deferred(.acknowledgement(to: 2, sequence: 5))),
            ("deferredReplyRemoved", DeferredReplyRemoved(key)),
            ("missedMessageKept", MissedMessageKept(missed)),
            ("missedMessageTaken", MissedMessageTaken(missed)),
            ("missedMessageRemoved", MissedMessageRemoved(key)),
            ("jobWithheld", JobWithheld(key: key, isWithheld: true)),
        ]
    }
}
