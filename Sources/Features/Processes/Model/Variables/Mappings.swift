import BPMNModel
import FEEL
import Records

/// Runs the input and output mappings of elements.
struct Mappings: EnginePart, UsesDataTypes, UsesExpressions, UsesTransaction, UsesUndoLog, UsesVariables,
    UsesSensitiveValues
{
    let core: Core<Self>

    /// Runs the input mappings: variables local to the element, in order, later sources see earlier targets. A nested
    /// target makes a variable that holds only what the mappings define, but it hides nothing else of an outer variable
    /// with this name from the sources that follow.
    func applyInputMappings(_ active: ActiveElement, chain: [Key]) throws {
        let mappings = active.element.inputMappings
        guard !mappings.isEmpty else { return }
        let outer = chain.dropFirst()
        var local: [TextID: FEELValue] = [:]
        // The values that sources see instead of stored variables.
        var visible: [TextID: FEELValue] = [:]
        var order: [TextID] = []
        if !active.isNew {
            // Ignores values that an earlier attempt left in the element's own scope.
            for name in mappings.map({ TextID($0.target[0]) }) where visible[name] == nil {
                visible[name] = try variables.stored(name.text, chain: outer, instance: active.instance.key) ?? .null
            }
        }
        for mapping in mappings {
            let value = try mappedValue(mapping, active: active, chain: chain, overlay: visible)
            try checkArgument(mapping, of: active)
            let name = TextID(mapping.target[0])
            let path = mapping.target.dropFirst()
            if local[name] == nil { order.append(name) }
            local[name] = nested(path, value: value, in: local[name])
            var seen = visible[name]
            if seen == nil, !path.isEmpty {
                seen = try variables.stored(name.text, chain: outer, instance: active.instance.key)
            }
            visible[name] = nested(path, value: value, in: seen)
        }
        let engine = try transaction.runtime(Engine.self)
        engine.mappingElement = (active.key, active.instance.process, active.index)
        defer { engine.mappingElement = nil }
        for name in order {
            guard let value = local[name] else { continue }
            try variables.setLocal(name.text, VariableConversion.json(of: value), of: active)
        }
    }

    /// Runs the output mappings. Only their targets propagate.
    func applyOutputMappings(of active: ActiveElement) throws {
        if active.element.outputMappings.isEmpty { return }
        let targets = Self.targets(of: active, in: try scopeChain(active.record))
        var document = try outputs(of: active, overlay: [:])
        let reported = active.reportedVariable.flatMap { name in
            document.entries.firstIndex { $0.name.hasSameBytes(as: name) }.map { document.entries.remove(at: $0) }
        }
        // All or none are written, because a retry evaluates them all again.
        for entry in document.entries {
            try dataTypes.checkType(of: entry.name, entry.value, along: targets, instance: active.instance.key)
        }
        try undoLog.note(document, for: active)
        try variables.writeAtExit(document, of: active, chain: targets)
        if let reported { try variables.setLocal(reported.name, reported.value, of: active) }
    }

    /// The output element of a loop instance may be one of its local variables.
    private static func targets(of active: ActiveElement, in chain: [Key]) -> ArraySlice<Key> {
        active.isLoopInstance ? chain[...] : chain.dropFirst()
    }

    /// The values of the output mappings. A nested target keeps its siblings.
    func outputs(of active: ActiveElement, overlay: [TextID: FEELValue]) throws -> VariableDocument {
        let (mappings, chain) = (active.element.outputMappings, try scopeChain(active.record))
        let targets = Self.targets(of: active, in: chain)
        var results: [(name: String, value: FEELValue)] = []
        for mapping in mappings {
            let value = try mappedValue(mapping, active: active, chain: chain, overlay: overlay)
            let name = mapping.target[0]
            let position = results.firstIndex { $0.name.hasSameBytes(as: name) }
            var base = position.map { results[$0].value }
            if base == nil, mapping.target.count > 1 {
                base = try variables.stored(name, chain: targets, instance: active.instance.key)
            }
            let merged = nested(mapping.target.dropFirst(), value: value, in: base)
            if let position { results[position].value = merged } else { results.append((name, merged)) }
        }
        return VariableDocument(results.map { .init(name: $0.name, value: VariableConversion.json(of: $0.value)) })
    }

    /// The checked result of a task that sets one variable, or a path inside of one.
    func result(of active: ActiveElement, setting target: [String], to value: FEELValue, chain: [Key]) throws
        -> VariableDocument
    {
        let (name, path) = (target[0], target.dropFirst())
        // A path changes one entry of a variable, wherever it is; its other entries stay.
        let base = path.isEmpty ? nil : try variables.stored(name, chain: chain[...], instance: active.instance.key)
        let merged = nested(path, value: value, in: base)
        let result = VariableDocument([.init(name: name, value: VariableConversion.json(of: merged))])
        try dataTypes.checkTypes(ofResult: result, at: active)
        return result
    }

    private func mappedValue(
        _ mapping: VariableMapping,
        active: ActiveElement,
        chain: [Key],
        overlay: [TextID: FEELValue]
    ) throws -> FEELValue {
        guard let source = mapping.source else { return .null }
        do {
            return try expressions.evaluateNotingFailures(
                source,
                into: mapping.target,
                in: active,
                chain: chain,
                overlay: overlay
            )
        } catch let failure as StepFailure {
            throw StepFailure(type: .ioMapping, message: failure.message)
        }
    }

    /// A context with `value` at the end of the path; other entries of `base` stay.
    private func nested(_ path: ArraySlice<String>, value: FEELValue, in base: FEELValue?) -> FEELValue {
        guard let name = path.first else { return value }
        var context = FEELContext()
        if case .context(let known) = base { context = known }
        context[name] = nested(path.dropFirst(), value: value, in: context[name])
        return .context(context)
    }
}
