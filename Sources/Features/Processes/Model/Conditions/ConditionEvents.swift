package import Records

extension EngineEvents {
    static let conditions: [any EventKind.Type] = [
        ConditionSubscriptionOpened.self, ConditionSubscriptionClosed.self, ConditionHeld.self,
        VariableChangesStored.self, VariableChangesReached.self, VariableChangesRemoved.self,
    ]
}

package struct ConditionSubscriptionOpened: InsertsRow {
    package static let number: UInt64 = 300
    package var row: ConditionSubscriptionRecord
    package init(_ row: ConditionSubscriptionRecord) { self.row = row }

    /// Also indexes the subscription under its enclosing scopes.
    package func apply(to state: any GroupState) throws {
        try state.insert(row)
        for scope in try state.innerScopes(around: row) {
            try state.insert(ConditionScopeRecord(scopeKey: scope, subscriptionKey: row.key, elementID: row.elementID))
        }
    }
}

package struct ConditionSubscriptionClosed: RemovesRow {
    package typealias Row = ConditionSubscriptionRecord
    package static let number: UInt64 = 301
    package var key: Key
    package init(_ key: Key) { self.key = key }

    package func apply(to state: any GroupState) throws {
        guard let row = try state.conditionSubscription(key) else { return }
        for scope in try state.innerScopes(around: row) {
            try state.rows(ConditionScopeRecord.self).remove(.init(scopeKey: scope, subscriptionKey: key))
        }
        try state.rows(ConditionSubscriptionRecord.self).remove(key)
    }
}

/// Marks a condition for evaluation when its instance is resumed, or clears the mark.
package struct ConditionHeld: EventKind, FieldCoded {
    package static let number: UInt64 = 401
    package static let blank = Self()

    package var key = Key(0)
    package var isHeld = false

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("conditionSubscriptionKey", &key)
        try visitor.field("isHeld", &isHeld)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ConditionSubscriptionRecord.self).update(key) { $0.hasChanged = isHeld }
    }
}

/// More conditions must be evaluated than fit into one step.
package struct VariableChangesStored: InsertsRow {
    package static let number: UInt64 = 402
    package var row: VariableChangesRecord
    package init(_ row: VariableChangesRecord) { self.row = row }
}

package struct VariableChangesReached: EventKind, FieldCoded {
    package static let number: UInt64 = 403
    package static let blank = Self()

    package var key = Key(0)
    package var subscription = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("variableChangesKey", &key)
        try visitor.field("reachedKey", &subscription)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(VariableChangesRecord.self).update(key) { $0.reached = subscription }
    }
}

package struct VariableChangesRemoved: RemovesRow {
    package typealias Row = VariableChangesRecord
    package static let number: UInt64 = 404
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

extension GroupState {
    /// The scopes between a condition's subscriber and its process.
    fileprivate func innerScopes(around row: ConditionSubscriptionRecord) throws -> [Key] {
        guard let host = row.elementInstanceKey else { return [] }
        var scopes: [Key] = []
        var next = try elementInstance(host)?.scopeKey
        while let scope = next, scope != row.processInstanceKey {
            scopes.append(scope)
            next = try elementInstance(scope)?.scopeKey
        }
        return scopes
    }
}
