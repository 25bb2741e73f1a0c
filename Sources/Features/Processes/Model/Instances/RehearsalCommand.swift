package import Basics
package import Records

extension EngineCommands {
    static let rehearsals: [any CommandKind.Type] = [Command.RehearseChange.self]
}

extension Command {
    /// A dry run of a change of an instance, up to the point where it would yield to other work.
    package static func rehearse(_ change: RehearseChange) -> Command { Command(change) }

    package struct RehearseChange: Hashable, Sendable {
        /// Of the instance, or of the incident that is resolved.
        package var key: Key
        package var operation: CreateBatchOperation
        /// Set for a modification that has more than moves.
        package var modification: ModifyInstance?

        package init(_ key: Key, _ operation: CreateBatchOperation) {
            self.key = key
            self.operation = operation
        }

        package init(_ key: Key, _ modification: ModifyInstance) {
            self.init(key, CreateBatchOperation(.modify))
            self.modification = modification
            self.modification?.key = key
        }
    }
}

extension Command.RehearseChange: CommandKind, FieldCoded {
    package static let number: UInt16 = 124
    package static let name = "REHEARSE_CHANGE"
    package static let blank = Self(Key(0), Command.CreateBatchOperation.blank)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("key", &key)
        try operation.sharedFields(&visitor)
        var modifications = modification.map { [$0] } ?? []
        try visitor.packed("modification", &modifications)
        modification = modifications.first
        try visitor.field("accept", &operation.accepted, since: 6)
    }

    package var group: GroupID { EngineGroups.instances }
    package var culprit: Culprit { .key(operation.kind == .resolveIncident ? .incident : .elementInstance, key) }
    package var byteCount: Int { modification?.byteCount ?? 0 }
    package var sizeRefusal: Rejection? { modification?.sizeRefusal }

    /// - Throws: `Rehearsal`, always, unless the change would be refused.
    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let state = transaction.state
        let incident = operation.kind == .resolveIncident ? key : nil
        let instance = try incident.flatMap { try state.incident($0)?.processInstanceKey } ?? key
        let before = try Execution(transaction).placements.activeElements(of: instance).records
        let isUnchecked = operation.kind == .migrate && operation.accepted == nil
        let undoable = isUnchecked ? try Execution(transaction).compensations.undoableWork(in: before) : []
        try Execution.run(in: transaction, isRehearsal: true) { execution in
            if let modification {
                try execution.authorization.authorize(modification)
                _ = try execution.modifications.modify(modification)
            } else {
                try execution.batchOperations.change(key, by: operation)
            }
        }
        let after = try Execution(transaction).placements.activeElements(of: instance).records
        var forecast = try Answer.ChangeForecast(from: before, to: after, in: state)
        if !undoable.isEmpty {
            let kept = Set(try Execution(transaction).compensations.undoableWork(in: after).map(\.key))
            let ids = Set(undoable.filter { !kept.contains($0.key) }.map(\.elementID)).sorted()
            forecast.lostUndo = ids.isEmpty ? nil : .init(elementIDs: Array(ids.prefix(Answer.ChangeForecast.limit)))
        }
        if operation.accepted != nil {
            let changes = try state.rows(ChangeRecord.self).scan(ChangeRecord.process, [.key(instance)])
            forecast.findings = changes.max { $0.key < $1.key }?.warnings.joined(separator: "\n")
        }
        throw Rehearsal(.content(forecast), work: transaction.work)
    }
}

// MARK: Result

extension Answer {
    /// What would be different in an instance after a change: its elements, by their ids.
    package struct ChangeForecast: Hashable, Sendable {
        /// The maximum length of each list.
        fileprivate static let limit = 1_000

        package struct Incident: Hashable, Sendable {
            package var elementID: String
            package var message: String

            package init(elementID: String, message: String) {
                self.elementID = elementID
                self.message = message
            }
        }

        /// Completed activities that can be undone now, but not after a migration.
        package struct LostUndo: Hashable, Sendable {
            package var elementIDs: [String]
        }

        package var activated: [String] = []
        package var terminated: [String] = []
        package var migrated: [MappingInstruction] = []
        package var incidents: [Incident] = []
        /// Whether nothing would be active any more.
        package var endsInstance = false
        package var lostUndo: LostUndo?
        /// The warnings of a checked migration, a line each.
        package var findings: String?

        package init() {}
    }

    /// Nil for another answer.
    package var forecast: ChangeForecast? { self.as(ChangeForecast.self) }
}

extension Answer.ChangeForecast {
    init(from before: [ElementInstanceRecord], to after: [ElementInstanceRecord], in state: any GroupState) throws {
        let former = Dictionary(uniqueKeysWithValues: before.map { ($0.key, $0) })
        let left = Set(after.lazy.filter { $0.state != .terminating }.map(\.key))
        for element in after where left.contains(element.key) {
            let known = former[element.key]
            if let known, !known.elementID.hasSameBytes(as: element.elementID) {
                migrated.append(MappingInstruction(known.elementID, to: element.elementID))
            } else if known == nil {
                activated.append(element.elementID)
            }
            if let key = element.incidentKey, key != known?.incidentKey, let incident = try state.incident(key) {
                incidents.append(Incident(elementID: element.elementID, message: incident.message))
            }
        }
        terminated = before.filter { !left.contains($0.key) }.map(\.elementID)
        endsInstance = left.isEmpty
        activated = Array(activated.prefix(Self.limit))
        terminated = Array(terminated.prefix(Self.limit))
        migrated = Array(migrated.prefix(Self.limit))
        incidents = Array(incidents.prefix(Self.limit))
    }
}

extension Answer.ChangeForecast: AnswerKind {
    package static let number: UInt16 = 45
    package var receipt: Receipt? { nil }

    package func write(to writer: inout ByteWriter) {
        writer.write(activated)
        writer.write(terminated)
        writer.write(list: migrated)
        writer.write(list: incidents)
        writer.write(endsInstance)
        var lostUndo = lostUndo
        writer.field("lostUndo", &lostUndo, since: 4)
        var findings = findings
        writer.field("findings", &findings, since: 6)
    }

    package init(from reader: inout ByteReader) throws {
        activated = try reader.strings()
        terminated = try reader.strings()
        migrated = try reader.list { try MappingInstruction(from: &$0) }
        incidents = try reader.list { try Incident(from: &$0) }
        endsInstance = try reader.bool()
        try reader.field("lostUndo", &lostUndo, since: 4)
        try reader.field("findings", &findings, since: 6)
    }
}

extension Answer.ChangeForecast.LostUndo: PackedValue {
    package func write(to writer: inout ByteWriter) { writer.write(elementIDs) }

    package init(from reader: inout ByteReader) throws { self.init(elementIDs: try reader.strings()) }
}

extension Answer.ChangeForecast.Incident: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(elementID)
        writer.write(message)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(elementID: try reader.string(), message: try reader.string())
    }
}
