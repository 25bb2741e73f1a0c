import Basics
package import Records
package import StateMachine

/// Creates a subscription, or replaces its settings. An existing one keeps its cursor.
package struct SaveSubscription: SubscriptionCommand {
    package static let number: UInt16 = 2_201
    package static let name = "SAVE_SUBSCRIPTION"
    package static let blank = Self(SubscriptionAddress(), SubscriptionSettings(), cursor: "")

    package var target: SubscriptionAddress
    private var settings: SubscriptionSettings
    private var cursor: String
    /// Nil keeps the owner, or makes the caller the owner of a new one.
    package var owner: String?
    /// Of that owner, if it has one.
    package var ownerAccountKey: Key?
    /// The webhook's signing key, encrypted.
    package var secret: String?
    /// Whether `secret` is only for a webhook that has none yet.
    package var keepsSecret = true

    package init(_ target: SubscriptionAddress, _ settings: SubscriptionSettings, cursor: String) {
        (self.target, self.settings, self.cursor) = (target, settings, cursor)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try settings.fields(&visitor)
        try visitor.field("cursor", &cursor)
        try visitor.field("owner", &owner)
        try visitor.field("secret", &secret)
        try visitor.field("keepsSecret", &keepsSecret)
        try visitor.field("ownerAccountKey", &ownerAccountKey, since: 3)
        try settings.addedFields(&visitor)
    }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        if try state.eventSubscription(target) != nil { try requireOwner(access, in: state) }
        if let owner, !owner.hasSameBytes(as: access.subject), !access.isAdministrator {
            throw access.refusal("the role 'admin', which is needed to name another owner")
        }
        if settings.webhookURL != nil { try Self.authorizeWebhook(access, tenantID: tenantID) }
    }

    /// A webhook makes the cluster send requests, as a deployed process can.
    package static func authorizeWebhook(_ access: Access, tenantID: String) throws {
        try access.require(tenant: tenantID)
        if !access.allows(.updateSystem) { try access.require(.deploy) }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard Self.isName(target.name) else {
            throw Rejection(
                .invalidArgument,
                "A subscription's name has 1 to 64 letters, digits, '_', '-' or '.', and begins with a letter or digit"
            )
        }
        let earlier = try transaction.state.eventSubscription(target)
        var row = try earlier ?? transaction.newSubscription(target)
        if earlier == nil {
            row.cursor = cursor
            row.setOwner(transaction.access)
        }
        if let owner { (row.owner, row.ownerAccountKey) = (owner, ownerAccountKey) }
        // With another selection, the events that wait for a lost permission would tell what they contain.
        if earlier == nil || owner != nil || !row.settings.selectsLike(settings) {
            row.forgetGrants(in: transaction)
        }
        row.settings = settings
        row.secret = settings.webhookURL == nil ? nil : keepsSecret ? row.secret ?? secret : secret
        if settings.webhookURL != nil, let owner = row.owner, owner.hasPrefix("oidc:") {
            throw Rejection(
                .invalidArgument,
                "The permissions of '\(owner)' are only known during a login. Have an administrator name a "
                    + "local user or a client as the webhook's owner"
            )
        }
        let isChanged = row != earlier
        if isChanged {
            if !row.isPaused { row.failure = nil }
            try transaction.save(&row)
        }
        var answer = SubscriptionAnswer(rows: [row], changed: isChanged ? 1 : 0)
        answer.isNew = earlier == nil
        return .content(answer)
    }

    private static func isName(_ name: String) -> Bool {
        func isPlain(_ byte: UInt8) -> Bool { (48...57).contains(byte) || (97...122).contains(byte | 0x20) }
        return name.utf8.count <= 64 && name.utf8.first.map(isPlain) == true
            && name.utf8.allSatisfy { isPlain($0) || "_-.".utf8.contains($0) }
    }
}

/// Pauses, resumes, moves or deletes a subscription, or deals with its dead letters.
package struct ChangeSubscription: SubscriptionCommand {
    package enum SubscriptionAction: UInt8, NumberedWord {
        case pause = 0
        case resume = 1
        case seek = 2
        case delete = 3
        case replayDeadLetters = 4
        case discardDeadLetters = 5
    }

    package static let number: UInt16 = 2_202
    package static let name = "CHANGE_SUBSCRIPTION"
    package static let blank = Self(SubscriptionAddress(), .pause)

    package var target: SubscriptionAddress
    private var action: SubscriptionAction
    /// Where a seek goes.
    package var cursor = ""
    /// Why a node pauses it.
    package var reason: String?
    /// One dead letter; nil for all.
    package var letter: Key?

    package init(_ target: SubscriptionAddress, _ action: SubscriptionAction) {
        (self.target, self.action) = (target, action)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("action", &action)
        try visitor.field("cursor", &cursor)
        try visitor.field("reason", &reason)
        try visitor.field("deadLetterKey", &letter)
    }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try requireOwner(access, allowsOperators: action != .seek && action != .discardDeadLetters, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = try subscription(in: transaction.state)
        guard row.scheduleKey == nil || action == .seek else {
            throw Rejection(
                .invalidState,
                "The subscription '\(target.name)' belongs to a schedule. Change that instead"
            )
        }
        var changed = 1
        switch action {
        case .pause: (row.isPaused, row.failure) = (true, reason ?? row.failure)
        case .resume:
            guard row.deadLetters < EventSubscriptions.deadLetterLimit else {
                throw Rejection(.invalidState, "The list of dead letters is full. Replay or discard them first")
            }
            (row.isPaused, row.failure) = (false, nil)
        case .seek: (row.cursor, row.epoch, row.failure) = (cursor, transaction.newKey(), nil)
        case .delete, .replayDeadLetters, .discardDeadLetters:
            changed = try changeLetters(of: row, in: transaction)
            row = try subscription(in: transaction.state)
        }
        if action == .delete {
            try transaction.emit(EventSubscriptionRemoved(row.key))
        } else if changed > 0, action != .discardDeadLetters {
            try transaction.save(&row)
        }
        return .content(SubscriptionAnswer(rows: [row], changed: Int64(changed)))
    }

    private func changeLetters(of row: EventSubscriptionRecord, in transaction: Transaction) throws -> Int {
        let letters = try transaction.state.deadLetters(of: row.key).filter { letter == nil || $0.key == letter }
        if let letter, letters.isEmpty {
            throw Rejection(.notFound, "The subscription '\(target.name)' has no dead letter \(letter)")
        }
        for var letter in letters {
            if action == .replayDeadLetters {
                letter.isQueued = true
                try transaction.emit(DeadLetterSaved(letter))
            } else {
                try transaction.remove(letter)
            }
        }
        transaction.work += letters.count / 4
        return letters.count
    }
}
