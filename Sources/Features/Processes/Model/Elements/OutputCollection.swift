import BPMNModel
import Records

/// Collects the results of the inner instances of a loop or an ad-hoc sub-process. Their rows hold the results. The
/// local variable is a copy, which is null when rewriting it for each result would cost too much; expressions then read
/// the rows.
struct OutputCollections: EnginePart, UsesVariables {
    let core: Core<Self>

    struct Memory {
        fileprivate var pendingResult: LoopInstanceRecord?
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
        let value = try isSmall ? results(of: loop, in: holder) : Self.null
        try variables.setLocal(name, value, of: holder)
    }

    /// The value of a variable for expressions.
    ///
    /// - Returns: nil for a collection that was too large to copy, once the complete list is in an outer scope.
    func currentValue(of variable: VariableRecord) throws -> [UInt8]? {
        guard variable.scopeKey != variable.processInstanceKey,
            variable.value == Self.null || variable.scopeKey == pendingResult?.loopKey,
            let record = try state.elementInstance(variable.scopeKey), record.kind.isHolder, !record.state.isFinal
        else { return variable.value }
        let holder = try located(record)
        guard holder.outputCollection?.hasSameBytes(as: variable.name) ?? false else { return variable.value }
        return try state.loop(record.key).map { try results(of: $0, in: holder) }
    }

    /// The output collection of a loop that has not ended; nil for other elements.
    func resultsSoFar(of active: ActiveElement) throws -> VariableDocument.Entry? {
        guard active.record.kind.isHolder, let name = active.outputCollection, let loop = try state.loop(active.key)
        else { return nil }
        return .init(name: name, value: try results(of: loop, in: active))
    }

    /// The results so far as a JSON list. A loop has null for each item that has none yet.
    private func results(of loop: LoopRecord, in holder: ActiveElement) throws -> [UInt8] {
        var json = [UInt8(ascii: "[")] + loop.results
        func append(_ result: [UInt8]) {
            json += result.isEmpty ? Self.null : result
            json.append(UInt8(ascii: ","))
        }
        let pending = pendingResult?.loopKey == loop.key ? pendingResult : nil
        for row in try state.loopInstances(loop.key, limit: .max) {
            if let pending, pending.key == row.key { append(pending.result) } else { append(row.result) }
        }
        if holder.record.kind == .multiInstanceBody {
            for _ in loop.created..<loop.count { append([]) }
        } else if let pending {
            append(pending.result)
        }
        if json.count > 1 { json.removeLast() }
        // Charged to the instance's budget.
        charge(expressionSteps: json.count / 8)
        return json + [UInt8(ascii: "]")]
    }

    /// Lets the conditions of a loop see the result of an inner instance before it is stored; nil ends that.
    func previewResult(_ result: LoopInstanceRecord?) { memory.outputCollections.pendingResult = result }

    private var pendingResult: LoopInstanceRecord? { memory.outputCollections.pendingResult }
}

extension ActiveElement {
    /// The name of the variable in which it collects the results of its inner instances.
    fileprivate var outputCollection: String? {
        (record.kind == .adHocSubProcess ? element.adHoc?.output : element.loop?.output)?.collection
    }
}
