import Basics
package import Records
package import StateMachine

package struct ReadSubscription: SubscriptionCommand {
    /// What the caller wants it for.
    package enum Reading: UInt8, NumberedWord {
        case settings = 0
        case events = 1
        case deadLetters = 2
    }

    package static let number: UInt16 = 2_203
    package static let name = "READ_SUBSCRIPTION"
    package static let blank = Self(SubscriptionAddress(), .settings)

    package var target: SubscriptionAddress
    private var reading: Reading

    package init(_ target: SubscriptionAddress, _ reading: Reading) { (self.target, self.reading) = (target, reading) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("reading", &reading)
    }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try requireOwner(access, allowsOperators: reading == .settings, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let row = try subscription(in: transaction.state)
        var answer = SubscriptionAnswer(rows: [row])
        if reading == .events { try row.requirePulled() }
        if reading == .deadLetters { answer.letters = try transaction.state.deadLetters(of: row.key) }
        return .content(answer)
    }
}

/// Reads a page of the subscriptions that the caller may see.
package struct ListSubscriptions: SubscriptionCommand {
    package static let number: UInt16 = 2_204
    package static let name = "LIST_SUBSCRIPTIONS"
    package static let blank = Self(tenantID: nil, after: nil)
    private static let pageSize = 100

    private var tenant: String?
    private var after: Key?

    /// - Parameter tenantID: nil for all tenants, which only nodes ask for.
    package init(tenantID: String?, after: Key?) { (tenant, self.after) = (tenantID, after) }

    package var target: SubscriptionAddress { SubscriptionAddress("*", tenantID: tenant ?? defaultTenantID) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("tenantId", &tenant)
        try visitor.field("after", &after)
    }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenant ?? Access.everything)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = transaction.state.rows(EventSubscriptionRecord.self)
        let page =
            try tenant.map {
                try rows.scan(EventSubscriptionRecord.ofTenant, [.text($0)], after: after, limit: Self.pageSize)
            } ?? rows.scan(after: after, limit: Self.pageSize)
        var answer = SubscriptionAnswer(rows: page)
        if let access = transaction.access { answer.rows.removeAll { !$0.isOpen(to: access, allowsOperators: true) } }
        answer.next = page.count == Self.pageSize ? page.last?.key : nil
        return .content(answer)
    }
}

/// Acknowledges all events before a cursor.
package struct AcknowledgeEvents: SubscriptionCommand {
    package static let number: UInt16 = 2_205
    package static let name = "ACKNOWLEDGE_EVENTS"
    package static let blank = Self(SubscriptionAddress(), epoch: Key(0), cursor: "")

    package var target: SubscriptionAddress
    private var epoch: Key
    private var cursor: String
    private var failure: String?
    private var isPulled: Bool

    /// - Parameters:
    ///   - cursor: empty to leave it where it is.
    ///   - failure: why the node that delivers makes no progress.
    ///   - isPulled: false for the node that delivers.
    package init(
        _ target: SubscriptionAddress,
        epoch: Key,
        cursor: String,
        failure: String? = nil,
        isPulled: Bool = true
    ) {
        (self.target, self.epoch, self.cursor, self.failure, self.isPulled) = (target, epoch, cursor, failure, isPulled)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("epoch", &epoch)
        try visitor.field("cursor", &cursor)
        try visitor.field("failure", &failure)
        try visitor.field("isPulled", &isPulled)
    }

    package func authorize(_ access: Access, in state: any GroupState) throws { try requireOwner(access, in: state) }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = try subscription(in: transaction.state)
        if isPulled { try row.requirePulled() }
        guard epoch == row.epoch else {
            throw Rejection(
                .invalidState,
                "The cursor is from before a seek, or from another subscription. Continue without it"
            )
        }
        try transaction.advance(&row, to: cursor, failure: row.isPulled ? nil : failure)
        return .content(SubscriptionAnswer(rows: [row]))
    }
}
