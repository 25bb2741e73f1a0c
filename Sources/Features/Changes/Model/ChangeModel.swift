package import Basics
package import ProcessEngine
package import Records

extension Module {
    /// Changes of running instances. The engine declares the record and the events, because its batches write them too.
    package static let changes = Module(
        "changes",
        eventNumbers: 2_500...2_599,
        records: [ChangeRecord.self],
        views: [.instanceChange],
        events: [ChangeRecorded.self, ElementMoved.self],
        commands: [ChangeModel.self],
        answers: [ChangeReport.self]
    )
}

/// Gives one instance another model: a deployed one, a file, or its own with some edits.
package struct ChangeModel: CommandKind, FieldCoded {
    package static let number: UInt16 = 2_500
    package static let name = "CHANGE_PROCESS_INSTANCE_MODEL"
    package static let blank = ChangeModel(Key(0))

    package var key: Key
    package var definitionKey: Key?
    package var model: [UInt8] = []
    package var edits: [ModelEdit] = []
    package var options = ChangeOptions()
    package var reason = ""
    package var includesCalled = false
    package var revision: String?
    package var isDryRun = false

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("targetProcessDefinitionKey", &definitionKey)
        try visitor.blob("model", &model)
        var coded = edits.map { CodedEdit(edit: $0) }
        try visitor.packed("edits", &coded)
        edits = coded.map(\.edit)
        try visitor.packed("mappingInstructions", &options.mappings)
        try visitor.list("drop", &options.dropped)
        try visitor.field("allowPast", &options.allowsPast)
        try visitor.field("reason", &reason)
        try visitor.field("includeCalled", &includesCalled)
        try visitor.field("ifRevision", &revision)
        try visitor.field("dryRun", &isDryRun)
        try visitor.field("accept", &options.accepted, since: 6)
    }

    package var group: GroupID { EngineGroups.instances }
    package var culprit: Culprit { .key(.elementInstance, key) }
    package var byteCount: Int { model.count }

    /// A model of one's own can run whatever a deployed one can, so it takes the same permission.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.requireChange(of: key, state)
        guard let definitionKey else { return try access.require(.deploy) }
        try Command.migrateInstance(key, to: definitionKey, []).content.authorize(access, in: state)
    }

    /// - Throws: `Rehearsal` for a dry run and for an inconsistent change, so that all is undone.
    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var change = ModelChange(key, to: definitionKey.map { .definition($0) } ?? .file(file))
        (change.options, change.reason) = (options, reason)
        (change.includesCalled, change.revision) = (includesCalled, revision)
        let outcome = try change.run(in: transaction)
        var shown: [UInt8]?
        if isDryRun, transaction.access?.allows(.readDefinition, on: outcome.processID) ?? true {
            let state = transaction.state
            shown = try state.definition(outcome.targetKey).flatMap { try state.resource($0.resourceKey) }?.content
        }
        let report = ChangeReport(outcome, of: self, model: shown)
        guard report.changeKey != nil else { throw Rehearsal(.content(report), work: transaction.work) }
        return .content(report)
    }

    private func file(from current: [UInt8], processID: String) throws -> [UInt8] {
        guard model.isEmpty else { return model }
        do throws(EditError) {
            let editor = try ModelEditor(current, processID: processID)
            for edit in edits { try editor.apply(edit) }
            return editor.content
        } catch {
            throw Rejection(.invalidArgument, error.message)
        }
    }
}

private struct CodedEdit: FieldCoded {
    static let blank = CodedEdit(edit: ModelEdit())

    var edit: ModelEdit

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        var operation = edit.operation.rawValue
        try visitor.field("operation", &operation)
        edit.operation = ModelEdit.Operation(rawValue: operation) ?? .insert
        try visitor.field("elementId", &edit.elementID)
        try visitor.field("after", &edit.after)
        try visitor.field("name", &edit.name)
        try visitor.field("jobType", &edit.jobType)
        try visitor.field("userTask", &edit.isUserTask)
        try visitor.field("calledProcess", &edit.calledProcess)
        try visitor.field("service", &edit.service, since: 3)
        try visitor.field("rule", &edit.rule, since: 3)
    }
}
