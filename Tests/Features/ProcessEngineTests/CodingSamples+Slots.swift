import Basics
import StateMachine

@testable import ProcessEngine

extension CodingSamples {
    static let slot = Slot(of: "c", tenantID: "t")
    static let slotMove = SlotMove(SlotRun(5..<900, group: 2, epoch: 3), to: 4)
    private static let slotLock = SlotLockRecord(
        key: key,
        kind: .businessID,
        name: "b",
        processID: "p",
        tenantID: "t",
        holder: other
    )

    private static var copiedMessage: MessageRecord {
        var copy = message
        copy.publishedKey = other
        copy.laterProcessIDs = ["r"]
        return copy
    }

    static let slotChanges: [SlotChange] = [
        .message(copiedMessage), .waits(RemoteSubscriptionRecord(subscription), isNew: true), .waitsNoMore(key, slot),
        .lock(slotLock, isHeld: true), .returned(MessageDeliveryRecord(key: key, variables: variables)),
        .queued(MessageDeliveryRecord(key: key, messageKey: other, isHeld: true, keptAfter: other), isThere: true),
        .receipt(
            RequestAnswered(AnsweredRequest(id: .client("r"), commandHash: 1, receipt: .made(key), answeredAt: 2)),
            slot
        ),
    ]

    static let slotEvents: [(name: String, event: any EventKind)] = [
        ("slotsAssigned", SlotsAssigned(slotMove.run)),
        ("slotMoveAdvanced", SlotMoveAdvanced(SlotMoveRecord(slotMove))),
        ("slotMoveEnded", SlotMoveEnded(SlotMoveRecord.only)), ("messageCopied", MessageCopied(copiedMessage)),
        ("slotLockAdded", SlotLockAdded(slotLock)), ("slotLockRemoved", SlotLockRemoved(key)),
        ("nameWatched", NameWatched(WatchedNameRecord(slot))), ("groupRetired", GroupRetired(group: 3)),
    ]
}
