import Basics
package import Records

/// Transfers about slots (`docs/internals/groups.md`).
package enum SlotTransfer: Hashable, Sendable {
    /// For the group that serves the change's slot in this epoch.
    case change(SlotChange, epoch: Int64)
    /// A change is returned, because its slot has moved to this run.
    case bounce(SlotChange, SlotRun)
    /// Rows of slots that are moving to the receiver. The outbox keeps messages without their variables.
    case copy([SlotChange])
    /// The receiver has all rows of these slots, and serves them from now on.
    case handOver(SlotRun)
    /// For group 0: a move is over.
    case moved(SlotRun)
    /// The first group of instances watches messages whose names have these hashes.
    case watch([Slot])
    /// Such a message was published.
    case published(MessageRecord)
    /// The answer to `SlotChange.asks`.
    case found(LookupResult)
    /// For the first group of instances: a message has expired that its observer wants back. Since feature level 6.
    case expired(MessageRecord)
}

/// A change to the contents of a slot.
package enum SlotChange: Hashable, Sendable {
    /// The current state of a buffered message.
    case message(MessageRecord)
    /// A subscription was opened. With `isNew` it also takes buffered messages.
    case waits(RemoteSubscriptionRecord, isNew: Bool)
    /// The subscription with this key has ended.
    case waitsNoMore(Key, Slot)
    case lock(SlotLockRecord, isHeld: Bool)
    /// The receipt of a request with an idempotency key.
    case receipt(RequestAnswered, Slot)
    /// A row has left its queue in a group that has given the slot away since. Its message, if any, found no
    /// subscription.
    case returned(MessageDeliveryRecord)
    /// A row has joined a queue, or has left it.
    case queued(MessageDeliveryRecord, isThere: Bool)
    /// An instance is to start in the slot's group.
    case start(RemoteStart)
    /// A subscription was opened, and its instance waits to learn what is buffered for it.
    case asks(MessageLookupRecord)

    var slot: Slot {
        switch self {
        case .message(let message): message.slot
        case .waits(let subscription, _): subscription.slot
        case .waitsNoMore(_, let slot), .receipt(_, let slot): slot
        case .lock(let lock, _): lock.slot
        case .returned(let delivery), .queued(let delivery, _): delivery.slot
        case .start(let start): start.slot
        case .asks(let lookup): lookup.slot
        }
    }

    var heldBytes: Int {
        switch self {
        case .message(let message): message.variables.heldBytes
        case .returned(let delivery), .queued(let delivery, _): delivery.variables.heldBytes
        case .start(let start): start.creation.variables.heldBytes
        case .waits, .waitsNoMore, .lock, .receipt, .asks: 0
        }
    }
}

extension SlotTransfer {
    var heldBytes: Int {
        switch self {
        case .change(let change, _), .bounce(let change, _): change.heldBytes
        case .copy(let changes): changes.reduce(0) { $0 + $1.heldBytes }
        case .published(let message), .expired(let message): message.variables.heldBytes
        case .found(let result): result.messages.reduce(0) { $0 + $1.variables.heldBytes }
        case .handOver, .moved, .watch: 0
        }
    }
}

extension Transfer {
    /// As it is sent. Messages and their copies get their variables only now: with them in the outbox, too, a large
    /// message would not fit into one entry.
    func withVariables(from state: any GroupState) throws -> Transfer {
        if case .message(var message) = self {
            // Once the delivery is over, the receiver only acknowledges.
            guard let delivery = try state.rows(MessageDeliveryRecord.self).get(message.deliveryKey) else {
                return self
            }
            message.variables = delivery.variables
            return .message(message)
        }
        if case .slots(.change(.asks(let lookup), let epoch)) = self,
            try state.subscription(lookup.subscriptionKey) == nil
        {
            // It has ended while the slot's group was down, and must not take messages from later subscriptions.
            return .slots(.change(.waitsNoMore(lookup.subscriptionKey, lookup.slot), epoch: epoch))
        }
        guard case .slots(.copy(let changes)) = self else { return self }
        let complete = try changes.map { change -> SlotChange in
            if case .queued(var row, true) = change, row.isHeld {
                // If it is gone, so is its copy before the hand-over.
                if let held = try state.rows(MessageDeliveryRecord.self).get(row.key) { row.variables = held.variables }
                return SlotChange.queued(row, isThere: true)
            }
            guard case .message(var message) = change else { return change }
            if let kept = try state.message(message.key) {
                message.variables = kept.variables
            } else {
                // It has expired. The target may have an older copy and a slower clock, and must not deliver it.
                message.expiresAt = 0
            }
            return SlotChange.message(message)
        }
        return .slots(.copy(complete))
    }
}

// MARK: Encoding

extension SlotTransfer: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .change(let change, let epoch):
            writer.writeCase(0, change)
            writer.write(epoch)
        case .bounce(let change, let run):
            writer.writeCase(1, change)
            run.write(to: &writer)
        case .copy(let changes):
            writer.write(UInt8(2))
            writer.write(list: changes)
        case .handOver(let run): writer.writeCase(3, run)
        case .moved(let run): writer.writeCase(4, run)
        case .watch(let hashes):
            writer.write(UInt8(5))
            writer.write(list: hashes)
        case .published(let message): writer.writeCase(6, message)
        case .found(let result): writer.writeCase(7, result)
        case .expired(let message): writer.writeCase(8, message)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .change(try SlotChange(from: &reader), epoch: try reader.int64())
        case 1: self = .bounce(try SlotChange(from: &reader), try SlotRun(from: &reader))
        case 2: self = .copy(try reader.list { try SlotChange(from: &$0) })
        case 3: self = .handOver(try SlotRun(from: &reader))
        case 4: self = .moved(try SlotRun(from: &reader))
        case 5: self = .watch(try reader.list { try Slot(from: &$0) })
        case 6: self = .published(try MessageRecord(from: &reader))
        case 7: self = .found(try LookupResult(from: &reader))
        case 8: self = .expired(try MessageRecord(from: &reader))
        case let other: throw DecodingFailure("Unknown kind of transfer about slots: \(other)")
        }
    }
}

extension SlotChange: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .message(let message): writer.writeCase(0, message)
        case .waits(let subscription, let isNew):
            writer.writeCase(1, subscription)
            writer.write(isNew)
        case .waitsNoMore(let key, let slot):
            writer.writeCase(2, key)
            slot.write(to: &writer)
        case .lock(let lock, let isHeld):
            writer.writeCase(3, lock)
            writer.write(isHeld)
        case .receipt(let event, let slot):
            writer.writeCase(4, event)
            slot.write(to: &writer)
        case .returned(let delivery): writer.writeCase(5, delivery)
        case .queued(let delivery, let isThere):
            writer.writeCase(6, delivery)
            writer.write(isThere)
        case .start(let start): writer.writeCase(7, start)
        case .asks(let lookup): writer.writeCase(8, lookup)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .message(try MessageRecord(from: &reader))
        case 1: self = .waits(try RemoteSubscriptionRecord(from: &reader), isNew: try reader.bool())
        case 2: self = .waitsNoMore(try reader.key(), try Slot(from: &reader))
        case 3: self = .lock(try SlotLockRecord(from: &reader), isHeld: try reader.bool())
        case 4: self = .receipt(try RequestAnswered(from: &reader), try Slot(from: &reader))
        case 5: self = .returned(try MessageDeliveryRecord(from: &reader))
        case 6: self = .queued(try MessageDeliveryRecord(from: &reader), isThere: try reader.bool())
        case 7: self = .start(try RemoteStart(from: &reader))
        case 8: self = .asks(try MessageLookupRecord(from: &reader))
        case let other: throw DecodingFailure("Unknown kind of change of a slot: \(other)")
        }
    }
}

extension ByteWriter {
    fileprivate mutating func writeCase(_ kind: UInt8, _ value: some BinaryCodable) {
        write(kind)
        value.write(to: &self)
    }
}
