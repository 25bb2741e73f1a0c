package import Basics
import Records
package import StateMachine

extension Module {
    /// Subscriptions to the event stream, and the events that clients publish.
    package static let subscriptions = Module(
        "subscriptions",
        eventNumbers: 2_200...2_299,
        records: [
            EventSubscriptionRecord.self, DeadLetterRecord.self, SubscriptionsVersionRecord.self, DeadLetterCopy.self,
        ],
        events: [
            EventPublished.self, EventSubscriptionSaved.self, EventSubscriptionAdvanced.self,
            EventSubscriptionRemoved.self, DeadLetterSaved.self, DeadLetterRemoved.self, DeadLetterCopied.self,
            DeadLetterCopyRemoved.self,
        ],
        commands: [
            PublishEvent.self, SaveSubscription.self, ChangeSubscription.self, ReadSubscription.self,
            ListSubscriptions.self, AcknowledgeEvents.self, NoteDeadLetter.self, KeepDeadLetter.self,
            ReadDeadLetterCopy.self, NoteOwnerGrants.self,
        ],
        answers: [SubscriptionAnswer.self, DeadLetterCopy.self]
    )
}

package enum EventSubscriptions {
    /// The group that has all subscriptions. Schedules are there too, so a trigger's runs commit with its cursor.
    package static let home: GroupID = 1
    package static let limitPerTenant = 1_000
    /// A subscription is paused when it has so many.
    package static let deadLetterLimit: Int64 = 1_000

    /// Whether an owner is a user of the identity provider or the directory, who has no account here.
    package static func isOutsideUser(_ owner: String) -> Bool { owner.hasPrefix("oidc:") || owner.hasPrefix("ldap:") }
}
