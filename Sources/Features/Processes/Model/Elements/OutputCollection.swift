import BPMNModel
import Records

/// Collects the results of the inner instances of a loop or an ad-hoc sub-process. Their rows hold the results. The
/// local variable is a copy, which is null when rewriting it for each result would cost too much; readers then get the
/// list from the rows.
struct OutputCollections: EnginePart, UsesVariables {
    let core: Core<Self>

    struct Memory {
        fileprivate var pendingResult: LoopInstanceRecord?
        /// The list that was built last. All jobs of an activation, and all calls of a parallel loop, share it.
        fileprivate var built: (loop: Key, count: Int32, resultBytes: Int64, json: [UInt8])?
    }

    private static let null = Array("null".utf8)

    /// Writes the results so far to the local variable.
    func updateOutputCollection(of key: Key) throws {
        guard let loop = try state.loop(key) else { return }
        let holder = try located(key)
        // The steps of a bundle cannot read it, and a file's rows would pay for the copies page after page.
        guard let name = holder.outputCollection, !BundleFile.isNamed(holder.instance.process.definition.resourceName)
        else { return }
        let limits = environment.limits
        var count = Int(loop.count)
        if holder.record.kind == .adHocSubProcess {
            count = try state.loopInstances(key, limit: limits.copiedResults + 1).count
        }
        let isSmall =
            count <= limits.copiedResults && Int(loop.resultBytes) <= limits.copiedResultBytes
            && Int(loop.resultBytes) * count <= limits.rewrittenResultBytes
        let value = try isSmall ? charged(results(of: loop, in: holder.record)) : Self.null
        try variables.setLocal(name, value, of: holder)
    }

    /// The value of a variable for expressions, which pay for building a list.
    func currentValue(of variable: VariableRecord) throws -> [UInt8]? {
        try wholeValue(of: variable).map { $0 == variable.value ? $0 : charged($0) }
    }

    /// The value of a variable, also if it is a collection that was too large to copy.
    ///
    /// - Returns: nil for such a collection once its loop has ended, and the complete list is in an outer scope.
    func wholeValue(of variable: VariableRecord) throws -> [UInt8]? {
        guard variable.value == Self.null || variable.scopeKey == pendingResult?.loopKey,
            let holder = try holder(of: variable)
        else { return variable.value }
        return try state.loop(holder.key).map { try results(of: $0, in: holder) }
    }

    /// A result without the copies of output collections that its worker or called process has passed back. They lack
    /// the results that have come since.
    func withoutCopies(_ result: VariableDocument, chain: [Key], instance: Key) throws -> VariableDocument {
        guard chain.count > 2 else { return result }
        let entries = try result.entries.filter { entry in
            guard entry.value.first == UInt8(ascii: "[") else { return true }
            for scope in chain.dropLast() {
                guard let found = try state.variable(entry.name, scope: scope, processInstance: instance) else {
                    continue
                }
                return try holder(of: found) == nil
            }
            return true
        }
        return VariableDocument(entries)
    }

    /// The loop or ad-hoc sub-process whose output collection a variable is. It avoids `located`, which would reject a
    /// whole activation of jobs for one quarantined instance.
    private func holder(of variable: VariableRecord) throws -> ElementInstanceRecord? {
        guard variable.scopeKey != variable.processInstanceKey,
            let record = try state.elementInstance(variable.scopeKey), record.kind.isHolder,
            let instance = try state.processInstance(record.processInstanceKey)
        else { return nil }
        let model = try process(instance.definitionKey).model
        let name = model.index(of: record.elementID).flatMap { model.elements[$0].outputCollection(as: record.kind) }
        return name?.hasSameBytes(as: variable.name) ?? false ? record : nil
    }

    /// Charges a list to the instance's budget.
    private func charged(_ json: [UInt8]) -> [UInt8] {
        charge(expressionSteps: json.count / 8)
        return json
    }

    /// The output collection of a loop that has not ended; nil for other elements.
    func resultsSoFar(of active: ActiveElement) throws -> VariableDocument.Entry? {
        guard active.record.kind.isHolder, let name = active.outputCollection, let loop = try state.loop(active.key)
        else { return nil }
        return .init(name: name, value: charged(try results(of: loop, in: active.record)))
    }

    /// The results so far as a JSON list. A loop has null for each item that has none yet.
    private func results(of loop: LoopRecord, in holder: ElementInstanceRecord) throws -> [UInt8] {
        let pending = pendingResult?.loopKey == loop.key ? pendingResult : nil
        if pending == nil, let built = memory.outputCollections.built,
            (built.loop, built.count, built.resultBytes) == (loop.key, loop.count, loop.resultBytes)
        {
            return built.json
        }
        var json = [UInt8(ascii: "[")] + loop.results
        func append(_ result: [UInt8]) {
            json += result.isEmpty ? Self.null : result
            json.append(UInt8(ascii: ","))
        }
        for row in try state.loopInstances(loop.key, limit: .max) {
            if let pending, pending.key == row.key { append(pending.result) } else { append(row.result) }
        }
        if holder.kind == .multiInstanceBody {
            for _ in loop.created..<loop.count { append([]) }
        } else if let pending {
            append(pending.result)
        }
        if json.count > 1 { json.removeLast() }
        json.append(UInt8(ascii: "]"))
        if pending == nil { memory.outputCollections.built = (loop.key, loop.count, loop.resultBytes, json) }
        return json
    }

    /// Lets the conditions of a loop see the result of an inner instance before it is stored; nil ends that.
    func previewResult(_ result: LoopInstanceRecord?) { memory.outputCollections.pendingResult = result }

    private var pendingResult: LoopInstanceRecord? { memory.outputCollections.pendingResult }
}

extension Element {
    /// The name of the variable in which it collects the results of its inner instances.
    fileprivate func outputCollection(as kind: ElementKind) -> String? {
        (kind == .adHocSubProcess ? adHoc?.output : loop?.output)?.collection
    }
}

extension ActiveElement {
    fileprivate var outputCollection: String? { element.outputCollection(as: record.kind) }
}
