import BPMNModel
import FEEL

/// Names of variables that are read and written. `VariableLockRecord.all` stands for any.
struct VariableUse {
    var reads: Set<String> = []
    var writes: Set<String> = []

    var isEmpty: Bool { reads.isEmpty && writes.isEmpty }

    func without(_ names: Set<String>) -> VariableUse {
        VariableUse(reads: reads.subtracting(names), writes: writes.subtracting(names))
    }

    static func + (left: VariableUse, right: VariableUse) -> VariableUse {
        VariableUse(reads: left.reads.union(right.reads), writes: left.writes.union(right.writes))
    }

    static func += (left: inout VariableUse, right: VariableUse) { left = left + right }

    fileprivate mutating func read(_ expressions: [ModelExpression?]) {
        for case .feel(let source)? in expressions {
            reads.formUnion((try? FEELExpression(source))?.readNames ?? [])
        }
    }

    /// The expressions of a service node, and the variables that its selection sets.
    fileprivate mutating func add(_ settings: ExtensionElement) {
        read(settings.attributes.keys.map { settings.expression($0) })
        if settings.name == "out", let target = settings["target"] { writes.insert(target) }
        if settings.name == "rule" { read([.feel(String(settings.text.drop { $0 == "=" }))]) }
        if settings.name == "pair", let name = settings["case"] {
            if settings["dir"] == "out" { writes.insert(name) } else { reads.insert(name) }
        }
        for child in settings.children { add(child) }
    }
}

/// The variables outside of an element that the element itself uses, as far as the model says.
struct ElementUse {
    /// When it is activated, while it is active, and when it completes.
    var entry = VariableUse()
    var work = VariableUse()
    var exit = VariableUse()
    /// When the body of its loop is activated, and when that completes.
    var loopEntry = VariableUse()
    var loopExit = VariableUse()
    /// The variables that it has in its own scope.
    var locals: Set<String> = []
    /// Whether it computes results from what it has read. It then holds its locks while it is active; scopes and catch
    /// events do not.
    var isTask = false

    init(_ index: Int, in model: ProcessModel) {
        let element = model.elements[index]
        var flows = VariableUse()
        flows.read(element.outgoing.map { model.flows[$0].condition } + [element.activationCondition])
        var attached = VariableUse()
        attached.read(element.boundaryEvents.flatMap { model.elements[$0].eventParts }.flatMap(\.expressions))
        entry.read(element.inputMappings.map(\.source))
        locals = Set(element.inputMappings.map { $0.target[0] })
        if let name = element.resultVariable { locals.insert(name) }
        addWork(of: index, in: model)
        exit.read(element.outputMappings.map(\.source) + [element.loop?.output?.element])
        exit = exit.without(locals)
        exit.writes = Set(element.outputMappings.map { $0.target[0] })
        if let output = element.adHoc?.output { exit.writes.insert(output.collection) }
        guard let loop = element.loop else {
            entry += attached
            // A gateway decides while it is activated.
            if [.activity, .catching].contains(element.kind.traits.role) { exit += flows } else { entry += flows }
            return
        }
        (loopEntry, loopExit) = (attached, flows)
        switch loop.repetition {
        case .collection(let expression), .cardinality(let expression): loopEntry.read([expression])
        case .condition(let condition, _, _):
            loopEntry.read([condition])
            exit.read([condition])
        }
        exit.read([loop.completionCondition])
        if let output = loop.output { loopExit.writes.insert(output.collection) }
        let own = Set(["loopCounter", loop.inputElement, loop.output?.variable].compactMap { $0 })
        locals.formUnion(own)
        (entry, work, exit) = (entry.without(own), work.without(own), exit.without(own))
    }

    private mutating func addWork(of index: Int, in model: ProcessModel) {
        let element = model.elements[index]
        var evaluated = VariableUse()
        evaluated.read((element.eventParts + element.furtherEvents).flatMap(\.expressions))
        evaluated.read([element.job?.type, element.job?.retries, element.calledElement?.processID])
        evaluated.read([element.script?.expression, element.adHoc?.activeElements, element.adHoc?.completionCondition])
        for settings in element.extensionElements { evaluated.add(settings) }
        isTask =
            !element.kind.traits.hasChildren
            && (element.job != nil || element.userTask != nil || element.script != nil || element.calledElement != nil
                || element.calledDecision != nil)
        guard isTask else {
            entry += evaluated.without(locals)
            if let own = element.declaredAccess { work = VariableUse(reads: Set(own.read), writes: Set(own.write)) }
            return
        }
        let all = [VariableLockRecord.all]
        let declared = model.accessLists(of: index)
        if element.script == nil { work.reads = Set(declared?.read ?? all) }
        // With these, a result stays in the element's scope.
        if element.outputMappings.isEmpty, element.resultVariable == nil {
            let target = element.script?.resultVariable ?? element.calledDecision?.resultVariable
            work.writes = Set(target.map { [$0[0]] } ?? declared?.write ?? all)
        }
        work = (work + evaluated).without(locals)
    }
}

extension EventDefinition {
    fileprivate var expressions: [ModelExpression?] {
        switch self {
        case .timer(let timer): [timer.expression]
        case .message(let message): [message.name, message.correlationKey]
        case .signal(let signal): [signal.name]
        case .error(let error): [error.code]
        case .escalation(let escalation): [escalation.code]
        case .conditional(let conditional): [conditional.condition]
        case .compensation, .cancel, .link, .multiple, .terminate: []
        }
    }
}
