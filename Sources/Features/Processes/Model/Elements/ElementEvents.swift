package import Basics
package import Records

extension EngineEvents {
    static let elements: [any EventKind.Type] = [
        ElementEntered.self, ElementChanged.self, ElementCompleted.self, ElementTerminated.self,
        ElementInterrupted.self, ElementWaits.self, FlowArrived.self, FlowsJoined.self, ElementFlowStarted.self,
        FlowsDropped.self, InterruptionEnded.self,
    ]
}

package struct ElementEntered: EventKind, FieldCoded {
    package static let number: UInt64 = 20
    package static let blank = Self()

    package var record = ElementInstanceRecord()
    /// The pending tokens that it consumes.
    package var consumedFlows: Int32 = 0
    /// Positions in the layout of the flows it left by, if the reached state is COMPLETED.
    package var takenFlows: [Int32] = []

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try record.fields(&visitor)
        try visitor.field("consumedFlows", &consumedFlows)
        try visitor.packed("takenFlows", &takenFlows)
    }

    package func apply(to state: any GroupState) throws {
        var row = record
        if !takenFlows.isEmpty { row.takenFlows = FlowPlaces(takenFlows) }
        try state.insert(row)
        let alive: Int32 = record.state.isFinal ? 0 : 1
        try state.addChildren(record.scopeKey, alive + Int32(takenFlows.count) - consumedFlows)
    }
}

/// ACTIVATED, COMPLETING or TERMINATING.
package struct ElementChanged: EventKind, FieldCoded {
    package static let number: UInt64 = 21
    package static let blank = Self()

    package var key = Key(0)
    package var state = ElementState.activated

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("state", &state)
    }

    package func apply(to state: any GroupState) throws {
        try state.setState(of: key, self.state, endedAt: nil)
    }

    /// The work of a terminating element is no longer throttled.
    package var due: Due? { state == .terminating ? .nowWhereWorkRests : nil }
}

package struct ElementCompleted: EventKind, FieldCoded {
    package static let number: UInt64 = 22
    package static let blank = Self()

    package var key = Key(0)
    package var scope: Key?
    package var time: GroupTime = 0
    package var takenFlows: [Int32] = []

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("scopeKey", &scope)
        try visitor.field("time", &time)
        try visitor.packed("takenFlows", &takenFlows)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ElementInstanceRecord.self).update(key) { element in
            element.state = .completed
            element.endedAt = time
            element.takenFlows = FlowPlaces(takenFlows)
        }
        try state.addChildren(scope, Int32(takenFlows.count) - 1)
    }
}

package struct ElementTerminated: EventKind, FieldCoded {
    package static let number: UInt64 = 23
    package static let blank = Self()

    package var key = Key(0)
    package var scope: Key?
    package var time: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("scopeKey", &scope)
        try visitor.field("time", &time)
    }

    package func apply(to state: any GroupState) throws {
        try state.setState(of: key, .terminated, endedAt: time)
        try state.addChildren(scope, -1)
    }
}

/// An interrupting event fired. The interruptor continues once this element has terminated.
package struct ElementInterrupted: EventKind, FieldCoded {
    package static let number: UInt64 = 24
    package static let blank = Self()

    package var key = Key(0)
    package var interruptor = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("interruptedBy", &interruptor)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ElementInstanceRecord.self).update(key) { $0.interruptedBy = interruptor }
    }
}

/// A modification lets a scope run again that an event sub-process had interrupted.
package struct InterruptionEnded: EventKind, FieldCoded {
    package static let number: UInt64 = 369
    package static let blank = Self()

    package var key = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ElementInstanceRecord.self).update(key) { $0.interruptedBy = nil }
    }
}

/// What an element instance waits for became known or changed.
package struct ElementWaits: EventKind, FieldCoded {
    package static let number: UInt64 = 25
    package static let blank = Self()

    package var key = Key(0)
    package var target: Key?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("waitsFor", &target)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ElementInstanceRecord.self).update(key) { $0.waitsFor = target }
    }
}

/// A token reached a join. It is stored there, and no longer counts as pending in its scope.
package struct FlowArrived: InsertsRow {
    package static let number: UInt64 = 26
    package var row: TakenFlowRecord
    package init(_ row: TakenFlowRecord) { self.row = row }

    /// Adds to the tokens that are already waiting.
    package func apply(to state: any GroupState) throws {
        let flows = state.rows(TakenFlowRecord.self)
        if try !flows.update(row.id, { $0.count &+= row.count }) { try flows.insert(row) }
        try state.addChildren(row.scopeKey, -1)
    }
}

/// The gateway consumed one token of each of these flows.
package struct FlowsJoined: EventKind, FieldCoded {
    package static let number: UInt64 = 27
    package static let blank = Self()

    package var scope = Key(0)
    package var gateway: Int32 = 0
    package var flows: [Int32] = []

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scopeKey", &scope)
        try visitor.field("gateway", &gateway)
        try visitor.packed("flows", &flows)
    }

    package func apply(to state: any GroupState) throws {
        let rows = state.rows(TakenFlowRecord.self)
        for flow in flows {
            let id = TakenFlowRecord.ID(scopeKey: scope, gateway: gateway, flow: flow)
            guard let waiting = try rows.get(id) else { continue }
            // The row is removed with its last token.
            if waiting.count <= 1 { try rows.remove(id) } else { try rows.update(id) { $0.count -= 1 } }
        }
    }
}

/// A scope that was kept ACTIVATING by an incident now has a pending token for its start event.
package struct ElementFlowStarted: EventKind, FieldCoded {
    package static let number: UInt64 = 28
    package static let blank = Self()

    package var key = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.addChildren(key, 1)
    }
}

/// The pending tokens of an ending scope are discarded.
package struct FlowsDropped: EventKind, FieldCoded {
    package static let number: UInt64 = 29
    package static let blank = Self()

    package var scope = Key(0)
    package var count: Int32 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scopeKey", &scope)
        try visitor.field("count", &count)
    }

    package func apply(to state: any GroupState) throws {
        try state.addChildren(scope, -count)
    }
}

extension GroupState {
    fileprivate func setState(of key: Key, _ elementState: ElementState, endedAt: GroupTime?) throws {
        try rows(ElementInstanceRecord.self).update(key) { element in
            element.state = elementState
            element.endedAt = endedAt
        }
    }

    fileprivate func addChildren(_ scope: Key?, _ change: Int32) throws {
        guard let scope, change != 0 else { return }
        try rows(ElementInstanceRecord.self).update(scope) { $0.activeChildren &+= change }
    }
}
