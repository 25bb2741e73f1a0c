import BPMNModel
import JSON
import JSONSchema
import Records

/// Keeps invalid values out of typed variables. A mismatch is a `StepFailure`, which becomes an incident if a step
/// catches it, and otherwise rejects the client's command.
struct DataTypes: EnginePart, EmitsEvents, UsesTransaction, UsesVariables {
    let core: Core<Self>

    struct Memory {
        fileprivate var recentFits: [TypeFit] = []
    }

    /// A local variable with the names of the results that an element has kept, because they did not fit.
    private static var heldResults: String { "_heldResults" }

    // MARK: Checks

    func check(
        _ name: String,
        _ value: [UInt8],
        against objects: [DataObject],
        in process: CompiledProcess,
        _ instance: ProcessInstanceRecord?
    ) throws {
        for object in objects where object.variable.hasSameBytes(as: name) {
            if object.isOptional, value.elementsEqual("null".utf8) { continue }
            let files = try versions(of: object.type, in: process, instance).taken
            guard let key = files.last?.key else {
                guard object.needsType else { continue }
                throw StepFailure(type: .ioMapping, message: TypeName.absence(of: object.type), isMisfit: true)
            }
            let fit = TypeFit(type: key, isList: object.isList, value: value)
            if memory.dataTypes.recentFits.contains(fit) { continue }
            if let (schema, validation) = try misfit(of: value, asList: object.isList, among: files.suffix(1)) {
                guard try files.count == 1 || misfit(of: value, asList: object.isList, among: files.dropLast()) != nil
                else { continue }
                let message = schema.refusal(of: "The variable '\(name.prefix(100))'", validation)
                throw StepFailure(type: .ioMapping, message: message, isMisfit: true)
            }
            memory.dataTypes.recentFits = memory.dataTypes.recentFits.suffix(15) + [fit]
        }
    }

    /// Why the newest of these versions refuses a value; nil if any accepts it. An older one may: a new optional
    /// property is compatible, although an open object could have that name with any value.
    func misfit(of value: [UInt8], asList: Bool = false, among files: ArraySlice<FileVersionRecord>) throws
        -> (schema: TypeSchema, validation: Validation)?
    {
        var newest: (TypeSchema, Validation)?
        for file in files.reversed() {
            let schema = try transaction.runtime(Engine.self).dataTypes.schema(file.key, in: state)
            let validation = schema.validate(json: value, asList: asList)
            charge(expressionSteps: validation.steps / 8)
            if validation.isValid { return nil }
            newest = newest ?? (schema, validation)
        }
        return newest
    }

    /// Checks the first variables of an instance.
    ///
    /// - Parameter typesKey: the one that it will get from its caller.
    func checkTypes(ofFirst variables: VariableDocument, in process: CompiledProcess, typesKey: Key? = nil) throws {
        guard !process.typedVariables.isEmpty else { return }
        var coming = typesKey.map { _ in ProcessInstanceRecord(key: Key(.max), startedAt: now) }
        coming?.typesKey = typesKey
        let objects = process.model.elements[0].dataObjects + process.model.startData
        for entry in variables.entries { try check(entry.name, entry.value, against: objects, in: process, coming) }
    }

    func fits(first variables: VariableDocument, in process: CompiledProcess) throws -> Bool {
        do {
            try checkTypes(ofFirst: variables, in: process)
            return true
        } catch is StepFailure {
            return false
        }
    }

    /// Checks a value for a variable in exactly this scope.
    func checkType(of name: String, _ value: [UInt8], in scope: Key, instance key: Key) throws {
        let instance = try instance(key)
        guard instance.process.isTyped(name) else { return }
        let element =
            scope == key ? instance.element(0) : try state.elementInstance(scope).map { try located($0).element }
        try check(name, value, against: element?.dataObjects ?? [], in: instance.process, instance.record)
    }

    /// Checks a value against the declarations of the scopes that it propagates through. A local variable shadows outer
    /// ones.
    func checkType(of name: String, _ value: [UInt8], along chain: ArraySlice<Key>, instance key: Key) throws {
        guard try instance(key).process.isTyped(name) else { return }
        for scope in chain where scope != key {
            try checkType(of: name, value, in: scope, instance: key)
            guard try state.variable(name, scope: scope, processInstance: key) != nil else { continue }
            // A region's copy of a variable is not local, because it will be published.
            if try state.regionVariable(name, of: scope) == nil { return }
        }
        try checkType(of: name, value, in: key, instance: key)
    }

    /// Checks variables that a client sets at an element instance.
    func checkTypes(of variables: VariableDocument, at record: ElementInstanceRecord, isLocal: Bool) throws {
        let key = record.processInstanceKey
        guard try !instance(key).process.typedVariables.isEmpty else { return }
        let chain = try scopeChain(record)
        for entry in variables.entries {
            if isLocal {
                try checkType(of: entry.name, entry.value, in: record.key, instance: key)
            } else {
                try checkType(of: entry.name, entry.value, along: chain[...], instance: key)
            }
        }
    }

    /// Checks the result with which an element is about to be completed.
    func checkTypes(ofResult result: VariableDocument, at active: ActiveElement) throws {
        let (instance, element) = (active.instance, active.element)
        guard !instance.process.typedVariables.isEmpty else { return }
        let outputs = element.formData.filter { !$0.isReadOnly }
        for entry in result.entries {
            try check(entry.name, entry.value, against: outputs, in: instance.process, instance.record)
        }
        guard element.resultVariable == nil, element.outputMappings.isEmpty else { return }
        try checkTypes(of: result, at: active.record, isLocal: false)
    }

    /// Checks what mappings, listeners, a loop or an event have put into a sub-process that is about to start.
    func checkTypes(inNew active: ActiveElement) throws {
        guard !active.instance.process.typedVariables.isEmpty, active.record.kind != .process else { return }
        let instance = active.instance
        for object in active.element.dataObjects {
            guard let local = try state.variable(object.variable, scope: active.key, processInstance: instance.key)
            else { continue }
            try check(local.name, local.value, against: [object], in: instance.process, instance.record)
        }
    }

    // MARK: Results that cannot be rejected

    /// The valid part of a result, such as a message's variables. Invalid values stay with the element, which gets an
    /// incident when it completes.
    func holdingMisfits(of result: VariableDocument, at active: ActiveElement, chain: ArraySlice<Key>) throws
        -> VariableDocument
    {
        guard !active.instance.process.typedVariables.isEmpty else { return result }
        let instance = active.instance.key
        var (fitting, held) = ([VariableDocument.Entry](), [JSONValue]())
        for entry in result.entries {
            do {
                try checkType(of: entry.name, entry.value, along: chain, instance: instance)
                fitting.append(entry)
            } catch is StepFailure {
                try variables.setLocal(entry.name, entry.value, of: active)
                held.append(.string(entry.name))
            }
        }
        guard !held.isEmpty else { return result }
        try variables.setLocal(Self.heldResults, JSONValue.array(held).serialized(), of: active)
        return VariableDocument(fitting)
    }

    func heldResultNames(of active: ActiveElement) throws -> [String] {
        let instance = active.instance.key
        guard !active.instance.process.typedVariables.isEmpty, active.key != instance,
            let held = try state.variable(Self.heldResults, scope: active.key, processInstance: instance)
        else { return [] }
        return ((try? JSONParser.parse(held.value))?.arrayValue ?? []).compactMap(\.stringValue)
    }

    /// Propagates the held results, if they are valid now.
    func deliverHeldResults(of active: ActiveElement) throws {
        let instance = active.instance.key
        for name in try heldResultNames(of: active) {
            let chain = try scopeChain(active.record).dropFirst()
            guard let local = try state.variable(name, scope: active.key, processInstance: instance) else { continue }
            do {
                try variables.writeAtExit(
                    VariableDocument([.init(name: name, value: local.value)]),
                    of: active,
                    chain: chain
                )
            } catch var failure as StepFailure {
                failure.message += ". Set the variable in element instance \(active.key), then resolve the incident"
                throw failure
            }
        }
    }
}

/// A value that was found to fit. One command checks a value early, and again when it writes it.
struct TypeFit: Equatable {
    let type: Key
    let isList: Bool
    let value: [UInt8]
}

extension CompiledProcess {
    @inline(__always)
    fileprivate func isTyped(_ name: String) -> Bool {
        !typedVariables.isEmpty && typedVariables.contains(TextID(name))
    }
}
