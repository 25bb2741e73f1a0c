package import Basics
import EventStream
import Identity
package import Records
package import StateMachine

package protocol SubscriptionCommand: CommandKind, FieldCoded {
    var target: SubscriptionAddress { get }
}

extension SubscriptionCommand {
    package var group: GroupID { EventSubscriptions.home }
    package var tenantID: String { target.tenantID }
    package var culprit: Culprit { .command(.command, name: "command for subscription '\(target.name.prefix(80))'") }
    /// All of them may be repeated, so they need no receipt, and reading writes nothing to the log.
    package var lane: RequestLane { .local }

    var notFound: Rejection {
        Rejection(.notFound, "There is no subscription '\(target.name.prefix(80))' in tenant '\(tenantID)'")
    }

    package func subscription(in state: any GroupState) throws -> EventSubscriptionRecord {
        guard let row = try state.eventSubscription(target) else { throw notFound }
        return row
    }

    /// - Parameter allowsOperators: for commands that neither show events nor decide who gets which.
    func requireOwner(_ access: Access, allowsOperators: Bool = false, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        guard try subscription(in: state).isOpen(to: access, allowsOperators: allowsOperators) else {
            throw Rejection(.forbidden, "The subscription '\(target.name)' has another owner. Create one of your own")
        }
    }
}

extension EventSubscriptionRecord {
    func isOpen(to access: Access, allowsOperators: Bool) -> Bool {
        let isOwner = owner.map { access.isOwner($0, accountKey: ownerAccountKey) } ?? false
        return access.isAdministrator || isOwner || allowsOperators && access.allows(.updateSystem)
    }

    mutating func setOwner(_ access: Access?) { (owner, ownerAccountKey) = (access?.subject, access?.accountKey) }

    /// - Throws: a rejection if a node delivers its events.
    package func requirePulled() throws(Rejection) {
        guard !isPulled else { return }
        let receiver = scheduleKey == nil ? "a webhook" : "a schedule"
        throw Rejection(.invalidState, "The subscription '\(address.name)' delivers to \(receiver). Create one to pull")
    }
}

extension Transaction {
    /// Stores a subscription, and makes its deliveries start again.
    func save(_ row: inout EventSubscriptionRecord) throws {
        row.revision = newKey()
        try emit(EventSubscriptionSaved(row))
    }

    func newSubscription(_ address: SubscriptionAddress) throws -> EventSubscriptionRecord {
        let (rows, limit) = (state.rows(EventSubscriptionRecord.self), EventSubscriptions.limitPerTenant)
        guard try rows.scan(EventSubscriptionRecord.ofTenant, [.text(address.tenantID)], limit: limit).count < limit
        else { throw Rejection(.invalidState, "A tenant can have \(limit) subscriptions. Delete one first") }
        let key = newKey()
        return EventSubscriptionRecord(key: key, address: address, createdAt: now, epoch: key)
    }

    /// Moves a cursor forward. In no group does it move back, so late and repeated acknowledgements do no harm.
    package func advance(_ row: inout EventSubscriptionRecord, to cursor: String, failure: String?) throws {
        var merged = row.cursor
        if !cursor.isEmpty {
            guard let reached = EventCursor(cursor) else {
                throw Rejection(.invalidArgument, "The cursor is malformed")
            }
            merged = (EventCursor(row.cursor)?.merged(with: reached) ?? reached).text
        }
        // The reason for a pause stays.
        let failure = row.isPaused ? row.failure : failure
        guard merged != row.cursor || failure != row.failure else { return }
        (row.cursor, row.failure) = (merged, failure)
        try emit(EventSubscriptionAdvanced(key: row.key, cursor: merged, failure: failure))
    }

    /// The subscription that feeds a schedule's trigger.
    package func subscription(ofSchedule name: String, tenantID: String) throws -> EventSubscriptionRecord? {
        try state.eventSubscription(SubscriptionAddress("schedule:\(name)", tenantID: tenantID))
    }

    /// Has a trigger's subscription deliver only the events that have occurred by now.
    package func endSubscription(ofSchedule name: String, tenantID: String) throws {
        guard var row = try subscription(ofSchedule: name, tenantID: tenantID), row.endsAt == nil else { return }
        row.endsAt = now
        try save(&row)
    }

    /// Creates or changes the subscription that feeds a schedule's trigger; without settings, removes it.
    package func subscribe(schedule key: Key, name: String, tenantID: String, to settings: SubscriptionSettings?) throws
    {
        let address = SubscriptionAddress("schedule:\(name)", tenantID: tenantID)
        let known = try state.eventSubscription(address)
        guard let settings else {
            if let known { try emit(EventSubscriptionRemoved(known.key)) }
            return
        }
        var row = try known ?? newSubscription(address)
        let isSameFeed = row.settings.selectsLike(settings) && row.owner == access?.subject
        (row.settings, row.scheduleKey) = (settings, key)
        // What waits for a lost permission goes on waiting.
        if isSameFeed, row.savedAccess.first != access, featureLevel >= 6 { row.ownerGrants = row.formerGrants.text }
        row.endsAt = nil
        row.setOwner(access)
        row.savedAccess = access.map { [$0] } ?? []
        if !isSameFeed { row.ownerGrants = nil }
        if row != known { try save(&row) }
    }
}

/// Subscriptions as a command has left them.
package struct SubscriptionAnswer: AnswerKind, FieldCoded {
    package static let number: UInt16 = 2_200
    package static let blank = Self()

    package var rows: [EventSubscriptionRecord] = []
    package var letters: [DeadLetterRecord] = []
    /// How many subscriptions or dead letters the command has changed.
    package var changed: Int64 = 0
    package var isNew = false
    /// Of a list: where its next page starts.
    package var next: Key?
    package var receipt: Receipt? { nil }

    package init(rows: [EventSubscriptionRecord] = [], changed: Int64 = 0) {
        (self.rows, self.changed) = (rows, changed)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("rows", &rows)
        try visitor.packed("letters", &letters)
        try visitor.field("changed", &changed)
        try visitor.field("isNew", &isNew)
        try visitor.field("next", &next)
    }
}
