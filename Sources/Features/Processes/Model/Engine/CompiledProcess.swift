import BPMNModel
import FEEL
import Records

/// A process model ready for execution: expressions are parsed once.
final class CompiledProcess {
    let definition: DefinitionRecord
    let model: ProcessModel
    /// Whether the numbers of its elements and flows are stored. No instance starts before that.
    fileprivate(set) var isLaidOut: Bool
    /// False while no instance has runtime instructions, which spares all others the look-up.
    var mayHaveInstructions = false
    /// `adHocSubProcessElements` of the ad-hoc sub-processes that have been activated.
    var adHocDescriptions: [Int: [UInt8]] = [:]
    /// `sharedJoins(in:)` of those that were asked for.
    var knownSharedJoins: [Int: Set<Int>] = [:]
    /// The comparison with the definition that its instances were last changed to, which is the same for all of them.
    var lastComparison: ModelComparison?
    var sensitive = SensitivePlanCache()
    private var expressions: [TextID: FEELExpression] = [:]
    /// For each scope: the positions of the gateways and activities directly inside at which flows may wait for others.
    let joiningGateways: [Int: [Int]]
    /// For each scope: those among them that have their own rule for when to continue.
    let synchronizingGateways: [Int: [Int]]
    /// The model's elements, with each looping activity replaced by its inner instance.
    private let elements: [Element]
    /// For each such activity: the element that holds its instances.
    private let loopBodies: [Int: Element]
    private let compensable: Set<Int>
    /// Call activities and service nodes, and the scopes around them.
    private let calling: Set<Int>
    private var uses: [Int: ElementUse] = [:]
    /// For each sub-process with a compensation event sub-process: that event sub-process.
    let compensationSubProcesses: [Int: Int]
    private var upstream: [WaysIn: Set<Int>] = [:]
    /// For each scope: the start events of the event sub-processes directly inside, in the order of the file.
    let eventSubProcessStarts: [Int: [Int]]
    let conditionReaders: [TextID: [ConditionReader]]
    let regions: RegionPlan?
    let cleanupPlan: CleanupPlan?
    let subject: String?
    /// The names that have a type in some scope.
    let typedVariables: Set<TextID>
    /// The types that it names without a version, sorted.
    let typeNames: [String]
    /// By the id of the element.
    let jobPolicies: [TextID: JobPolicy]
    /// The names that the first variables of an instance cannot have.
    private(set) lazy var reservedVariables = model.reservedVariables()
    private(set) lazy var parallelArms = model.parallelArms()

    /// - Parameter model: in the order of the definition's layout.
    init(definition: DefinitionRecord, model: ProcessModel, isLaidOut: Bool = false) {
        self.definition = definition
        self.model = model
        self.isLaidOut = isLaidOut
        var joining: [Int: [Int]] = [:]
        var synchronizing: [Int: [Int]] = [:]
        for (index, element) in model.elements.enumerated() {
            let scope = element.parent ?? 0
            switch element.kind {
            case .parallelGateway where element.incoming.count > 1: break
            case .inclusiveGateway where element.incoming.count > 1,
                .complexGateway where element.activationCondition != nil:
                synchronizing[scope, default: []].append(index)
            default: guard element.startQuantity > 1 else { continue }
            }
            joining[scope, default: []].append(index)
        }
        self.joiningGateways = joining
        self.synchronizingGateways = synchronizing
        self.eventSubProcessStarts = model.eventSubProcessStarts()
        self.conditionReaders = model.conditionReaders()
        self.regions = RegionPlan(model)
        self.cleanupPlan = CleanupPlan(model)
        self.subject = model.subject
        self.typedVariables = Set(model.typeUses.map { TextID($0.object.variable) })
        self.typeNames = Set(model.typeUses.map(\.object.type).filter { !$0.contains("@") }).sorted()
        let policies = model.elements.compactMap { element in element.job?.policy.map { (TextID(element.id), $0) } }
        self.jobPolicies = Dictionary(policies) { first, _ in first }
        var compensable: Set<Int> = []
        var undoingThemselves: [Int: Int] = [:]
        for (index, element) in model.elements.enumerated() {
            var next = element.isCompensationEvent ? element.attachedTo : nil
            if let inside = model.compensationSubProcess(of: index) {
                undoingThemselves[index] = inside
                next = index
            }
            while let index = next, compensable.insert(index).inserted { next = model.elements[index].parent }
        }
        self.compensable = compensable
        let callers = model.elements.indices.filter {
            model.elements[$0].kind == .callActivity || model.elements[$0].isServiceNode
        }
        self.calling = Set(callers.flatMap { [$0] + model.scopes(around: $0) })
        self.compensationSubProcesses = undoingThemselves
        let loops = model.elements.enumerated().filter { $0.element.loop != nil }
        self.loopBodies = Dictionary(uniqueKeysWithValues: loops.map { ($0.offset, $0.element.loopBody) })
        self.elements = loops.isEmpty ? model.elements : model.elements.map { $0.loop == nil ? $0 : $0.loopInside }
    }

    /// Whether completing an element leaves something that can be undone: its own work, or work inside of it.
    func isCompensable(_ index: Int) -> Bool { compensable.contains(index) }

    /// The same for an abort, which also undoes the work of called instances.
    func isUndoable(_ index: Int) -> Bool { compensable.contains(index) || calling.contains(index) }

    func use(of index: Int) -> ElementUse {
        if let known = uses[index] { return known }
        let use = ElementUse(index, in: model)
        uses[index] = use
        return use
    }

    /// The element at an index, as instances of this kind see it. Borrowed, because each step reads it many times.
    subscript(index: Int, as kind: ElementKind) -> Element {
        @inline(__always) _read {
            if kind == .adHocSubProcessInnerInstance || kind == .multiInstanceBody {
                yield wrapper(index, as: kind)
            } else {
                yield elements[index]
            }
        }
    }

    private func wrapper(_ index: Int, as kind: ElementKind) -> Element {
        kind == .multiInstanceBody ? loopBodies[index] ?? model.elements[index] : model.elements[index].adHocInside
    }

    /// The index of an element that the state names, so that the model must have it.
    func place(of elementID: String) throws -> Int {
        guard let index = model.index(of: elementID) else {
            throw ExecutionFault("Definition \(definition.key) has no element '\(elementID)'")
        }
        return index
    }

    private struct WaysIn: Hashable {
        var gateway: Int
        var flows: [Int32]
    }

    private static var upstreamLimit: Int { 64 }

    /// The elements from which a token can reach some incoming flows of a gateway without passing it.
    func upstream(of gateway: Int, on flows: [Int32]) -> Set<Int> {
        let ways = WaysIn(gateway: gateway, flows: flows)
        if let known = upstream[ways] { return known }
        var open = flows.map { model.flows[Int($0)].source }
        var found: Set<Int> = []
        while let index = open.popLast() {
            guard index != gateway, found.insert(index).inserted else { continue }
            let element = model.elements[index]
            open += element.incoming.map { model.flows[$0].source }
            if let host = element.attachedTo { open.append(host) }
        }
        if upstream.count >= CompiledProcess.upstreamLimit { upstream.removeAll() }
        upstream[ways] = found
        return found
    }

    /// - Throws: `StepFailure` for text that is no expression; deployed models have none.
    func expression(_ source: String) throws -> FEELExpression {
        if let known = expressions[TextID(source)] { return known }
        do {
            let parsed = try FEELExpression(source)
            expressions[TextID(source)] = parsed
            return parsed
        } catch {
            throw StepFailure(type: .extractValue, message: "'\(source)' is not an expression: \(error)")
        }
    }
}

extension ProcessModel {
    fileprivate func compensationSubProcess(of index: Int) -> Int? {
        elements[index].children.first { inside in
            elements[inside].kind == .eventSubProcess
                && elements[inside].children.contains {
                    if case .compensation? = elements[$0].event { elements[$0].kind == .startEvent } else { false }
                }
        }
    }

    fileprivate func eventSubProcessStarts() -> [Int: [Int]] {
        var starts: [Int: [Int]] = [:]
        for element in elements where element.kind == .eventSubProcess {
            starts[element.parent ?? 0, default: []] += element.children.filter { elements[$0].kind == .startEvent }
        }
        return starts
    }
}

/// Compiled processes by definition key. Definitions never change, so only a rollback can make an entry wrong.
final class DefinitionCache {
    private static let entryLimit = 512
    private var processes: [Key: CompiledProcess] = [:]
    private var latest: [ProcessName: DefinitionRecord] = [:]
    /// Whether something was added since the last mark.
    private(set) var hasNewSinceMark = false
    /// It rises with each deployed or deleted process, and each deployed file.
    private(set) var generation = 0

    func mark() { hasNewSinceMark = false }

    /// The process, if it is compiled already.
    func known(_ key: Key) -> CompiledProcess? { processes[key] }

    func process(_ key: Key, state: any GroupState, environment: EngineEnvironment) throws -> CompiledProcess {
        if let known = processes[key] { return known }
        guard let definition = try state.definition(key), let resource = try state.resource(definition.resourceKey)
        else { throw ExecutionFault("The process definition \(key) is missing from the state") }
        let models: [ProcessModel]
        do {
            models = try environment.modelReader.deployedModels(
                in: resource.content,
                resourceName: resource.name,
                hasForms: definition.hasStartForm != nil
            )
        } catch {
            throw ExecutionFault("Cannot read the resource of definition \(key): \(error.reason)")
        }
        guard var model = models.first(where: { $0.id == definition.processID }) else {
            throw ExecutionFault("The process '\(definition.processID)' is missing from its resource")
        }
        let layout = try state.processLayout(key)
        if let layout {
            guard let arranged = model.arranged(elements: layout.elementIDs, flows: layout.flowIDs) else {
                throw ExecutionFault(
                    "This version of Thalweg reads other elements from the model of process \(definition.processID) "
                        + "than it was deployed with. Run the previous version"
                )
            }
            model = arranged
        }
        if processes.count >= DefinitionCache.entryLimit { processes.removeAll() }
        let process = CompiledProcess(definition: definition, model: model, isLaidOut: layout != nil)
        process.mayHaveInstructions = try state.hasRuntimeInstructions(definitionKey: key)
        processes[key] = process
        hasNewSinceMark = true
        return process
    }

    /// The layout of a process is in the open transaction; a rollback makes the entry wrong.
    func noteLayout(of process: CompiledProcess) {
        process.isLaidOut = true
        hasNewSinceMark = true
    }

    /// The latest version of a process, as `find` says it.
    func latest(
        _ processID: String,
        tenantID: String,
        _ find: () throws -> DefinitionRecord?
    ) rethrows -> DefinitionRecord? {
        let name = ProcessName(processID: TextID(processID), tenantID: TextID(tenantID))
        if let known = latest[name] { return known }
        guard let found = try find() else { return nil }
        if latest.count >= DefinitionCache.entryLimit { latest.removeAll() }
        latest[name] = found
        return found
    }

    /// The open transaction has added or deleted definitions; a rollback also invalidates the cache.
    func forgetLatest() {
        latest.removeAll()
        noteChange()
    }

    func noteChange() {
        generation += 1
        hasNewSinceMark = true
    }

    func removeAll() {
        processes.removeAll()
        latest.removeAll()
    }
}

private struct ProcessName: Hashable {
    var processID: TextID
    var tenantID: TextID
}
