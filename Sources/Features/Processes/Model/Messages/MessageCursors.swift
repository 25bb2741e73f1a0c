import Records

/// Positions in long lists of buffered messages and subscriptions, so that the next search need not read the same rows
/// again. Cursors only save reads, and never change a search's result.
final class MessageCursors {
    /// The messages and subscriptions of one name, correlation key and tenant.
    struct Address: Hashable {
        let values: [IndexValue]
        let byteCount: Int

        init(name: String, correlationKey: String, tenantID: String) {
            values = [.text(name), .text(correlationKey), .text(tenantID)]
            byteCount = name.utf8.count + correlationKey.utf8.count + tenantID.utf8.count
        }

        init(_ message: MessageRecord) {
            self.init(name: message.name, correlationKey: message.correlationKey, tenantID: message.tenantID)
        }

        init(_ subscription: SubscriptionRecord) {
            self.init(
                name: subscription.messageName,
                correlationKey: subscription.correlationKey,
                tenantID: subscription.tenantID
            )
        }
    }

    /// A process that consumes buffered messages, through a start event or any other.
    struct Consumer: Hashable {
        var processID: TextID
        var start: Key?
    }

    struct Waiters: Equatable {
        /// The newest subscription that has been read.
        var last = Key(0)
        /// Every process with a subscription up to `last`, and a key below its oldest one.
        var processes: [TextID: Key] = [:]
    }

    struct Cursors: Equatable {
        /// The key up to which no buffered message is left for a consumer.
        var consumed: [Consumer: Key] = [:]
        /// By the number of the table of subscriptions.
        var waiters: [UInt64: Waiters] = [:]
    }

    /// Fewer rows than this are read again instead of getting a cursor.
    static let shortList = 8
    private static let byteLimit = 16 << 20
    private static let bytesPerAddress = 512

    private var known: [Address: Cursors] = [:]
    private var byteCount = 0
    /// Whether the current input has moved a cursor, which a rollback would make wrong.
    private(set) var hasChanged = false

    subscript(address: Address) -> Cursors {
        get { known[address] ?? Cursors() }
        set {
            guard newValue != self[address] else { return }
            if known[address] == nil {
                if byteCount > Self.byteLimit { removeAll() }
                byteCount += Self.bytesPerAddress + address.byteCount
            }
            known[address] = newValue
            hasChanged = true
        }
    }

    /// Makes all consumers look at a message again, because it may no longer count as correlated.
    func rewind(to message: MessageRecord) {
        let address = Address(message)
        self[address].consumed = self[address].consumed.mapValues { min($0, message.key.predecessor) }
    }

    func begin() { hasChanged = false }

    func removeAll() {
        known = [:]
        byteCount = 0
    }
}

extension Key {
    /// A scan after this key begins with the key itself.
    var predecessor: Key { Key(rawValue - 1) }
}
