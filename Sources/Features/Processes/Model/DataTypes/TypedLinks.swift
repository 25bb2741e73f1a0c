import BPMNModel
import Basics
import JSON
import Records

/// An instance that keeps an older version of a type also keeps the forms and called processes that went with it. The
/// latest ones would write values that it refuses, or refuse those that it has.
extension DataTypes {
    // MARK: Forms

    /// The version of a form for a task.
    ///
    /// - Parameter bound: the one that its binding names.
    func form(_ bound: FileVersionRecord, at active: ActiveElement) throws -> FileVersionRecord {
        let (process, record) = (active.instance.process, active.instance.record)
        guard !process.typeNames.isEmpty, active.element.form?.link.bindingType == .latest else { return bound }
        let kept = try process.model.typeUses.compactMap { _, object -> (variable: String, until: Key)? in
            let until = try versions(of: object.type, in: process, record).refused?.deploymentKey
            return until.flatMap { $0 <= bound.deploymentKey ? (object.variable, $0) : nil }
        }
        guard !kept.isEmpty else { return bound }
        let filled = try variables(filledBy: active.element, with: bound)
        guard let until = kept.filter({ filled.contains($0.variable) }).map(\.until).min() else { return bound }
        return try state.newestFile(bound.kind, bound.resourceID, tenantID: bound.tenantID) {
            $0.deletedAt == nil && $0.deploymentKey < until
        } ?? bound
    }

    /// The variables that a user task writes: by its mappings, its data outputs or the fields of its form.
    func variables(filledBy task: Element, with form: FileVersionRecord?) throws -> Set<String> {
        var names = Set(
            task.outputMappings.map { $0.target[0] } + task.formData.filter { !$0.isReadOnly }.map(\.variable)
        )
        let content = try form.flatMap { try state.resource($0.key)?.content } ?? []
        var components = (try? JSONParser.parse(Array(content.trimmingPrefix([0xEF, 0xBB, 0xBF])))).map { [$0] } ?? []
        while let component = components.popLast() {
            let fields = component.objectValue
            if let path = (fields?["key"] ?? fields?["path"])?.stringValue, !path.isEmpty {
                names.insert(String(path.prefix { $0 != "." }))
            } else {
                components += fields?["components"]?.arrayValue ?? []
            }
        }
        return names
    }

    /// The form key of a user task without a form: the newest of the type versions that its form is generated from.
    /// That key stands for all earlier versions of the other types, so it must not be beyond one that is refused.
    func generatedFormKey(of active: ActiveElement) throws -> Key? {
        guard active.element.userTask?.externalFormReference == nil else { return nil }
        let instance = active.instance
        let all = try active.element.formData.map { try versions(of: $0.type, in: instance.process, instance.record) }
        let limit = all.compactMap { $0.refused?.key }.min()
        return all.flatMap(\.taken).map(\.key).filter { key in limit.map { key < $0 } ?? true }.max()
    }

    // MARK: Called processes

    /// The version of a process for a call, and the `typesKey` of its instance.
    ///
    /// - Parameter isLatest: whether the call names no version.
    func callee(_ bound: CompiledProcess, isLatest: Bool, of caller: InstanceContext) throws
        -> (process: CompiledProcess, typesKey: Key?)
    {
        guard !bound.typeNames.isEmpty, transaction.featureLevel >= 6 else { return (bound, nil) }
        var kept: [(typesKey: Key, until: Key)] = []
        for type in bound.typeNames {
            guard let (process, holder) = try nearestUser(of: type, from: caller.record) else { continue }
            let versions = try versions(of: type, in: process, holder)
            guard let refused = versions.refused, let first = versions.taken.first else { continue }
            let justAfter = Key(try arrival(of: first).rawValue + 1)
            kept.append((max(holder.typesKey ?? holder.key, justAfter), refused.deploymentKey))
        }
        let (typesKey, latest) = (kept.map(\.typesKey).min(), bound.definition)
        guard isLatest, let until = kept.map(\.until).min(), until <= latest.deploymentKey else {
            return (bound, typesKey)
        }
        let earlier = try state.last(DefinitionRecord.version, [.text(latest.processID), .text(latest.tenantID)]) {
            (definition: DefinitionRecord) in definition.deletedAt == nil && definition.deploymentKey < until
        }
        return (try earlier.map { try process($0.key) } ?? bound, typesKey)
    }

    /// A value may pass through callers that do not declare its type.
    private func nearestUser(of type: String, from caller: ProcessInstanceRecord) throws
        -> (CompiledProcess, ProcessInstanceRecord)?
    {
        var next: ProcessInstanceRecord? = caller
        while let record = next {
            let process = try process(record.definitionKey)
            if process.typeNames.contains(type) { return (process, record) }
            next = try record.parentInstanceKey.flatMap { try state.processInstance($0) }
        }
        return nil
    }
}
