import BPMNModel

/// The settings of `thalweg:region`.
struct RegionDefinition {
    /// How a step outside the region reads a variable that the region has locked for writing.
    enum Readers: String {
        case wait
        case preimage
        case reject
    }

    /// At least that of the region around it.
    var isolation: Isolation
    var readers: Readers
    var locksUpFront: Bool
    /// Whether errors and interruptions compensate it, or only a cancel event.
    var compensatesHazards: Bool
    var compensatesInParallel: Bool
    var retries: Int

    init(_ settings: ExtensionElement) {
        isolation = settings["isolation"].flatMap { Isolation(rawValue: $0) } ?? .off
        readers = settings["readers"].flatMap { Readers(rawValue: $0) } ?? .wait
        locksUpFront = settings["locking"] != "incremental"
        compensatesHazards = settings["onHazard"] != "bpmn"
        compensatesInParallel = settings["order"] == "parallel"
        retries = settings.integer("retry") ?? 3
    }

    /// The modes in which a serializable or exclusive region locks; nil for the others.
    var modes: (read: LockMode, write: LockMode)? {
        let write: LockMode = readers == .preimage ? .update : .exclusive
        return isolation.isStrict ? (isolation == .exclusive ? write : .shared, write) : nil
    }
}

/// The regions of a process, and the variables that its elements use. A process without regions has none.
final class RegionPlan {
    /// By the index of the transaction in the model.
    let definitions: [Int: RegionDefinition]
    let hasSnapshots: Bool
    /// Whether a region is serializable or exclusive. Only then do steps hold locks while they are active.
    let hasStrictRegions: Bool
    let hasNestedRegions: Bool
    private let model: ProcessModel
    private var uses: [Int: ElementUse] = [:]
    private var wholeUses: [Int: VariableUse] = [:]

    init?(_ model: ProcessModel) {
        var own: [Int: RegionDefinition] = [:]
        for (index, element) in model.elements.enumerated() where element.isTransaction {
            own[index] = element[extension: "region"].map { RegionDefinition($0) }
        }
        guard !own.isEmpty else { return nil }
        var definitions = own
        var hasNestedRegions = false
        for index in own.keys.sorted() {
            let nest = ([index] + model.scopes(around: index)).compactMap { own[$0]?.isolation }
            if nest.count > 1 { hasNestedRegions = true }
            definitions[index]?.isolation = Isolation.allCases.last { nest.contains($0) } ?? .off
        }
        self.definitions = definitions
        self.hasNestedRegions = hasNestedRegions
        self.model = model
        hasSnapshots = definitions.values.contains { $0.isolation == .snapshot }
        hasStrictRegions = definitions.values.contains { $0.isolation.isStrict }
    }

    /// The nearest region that contains an element.
    func region(around index: Int) -> Int? { model.scopes(around: index).first { definitions[$0] != nil } }

    func use(of index: Int) -> ElementUse {
        if let known = uses[index] { return known }
        let use = ElementUse(index, in: model)
        uses[index] = use
        return use
    }

    /// What one instance of an element uses from its start to its end, with all that is inside. Compensation handlers
    /// do not count: what they write during an abort is discarded.
    func wholeUse(of index: Int) -> VariableUse {
        if let known = wholeUses[index] { return known }
        let own = use(of: index)
        var inside = own.work
        for child in model.elements[index].children where !model.elements[child].isForCompensation {
            let isUndoing = model.elements[child].children.contains {
                if case .compensation? = model.elements[$0].event {
                    model.elements[$0].kind == .startEvent
                } else {
                    false
                }
            }
            if isUndoing { continue }
            let inner = use(of: child)
            inside += wholeUse(of: child) + inner.loopEntry + inner.loopExit
        }
        let whole = own.entry + inside.without(own.locals) + own.exit
        wholeUses[index] = whole
        return whole
    }
}

extension ActiveElement {
    /// Nil unless it is a region. The body of a loop is none, but each instance inside may be.
    var regionDefinition: RegionDefinition? {
        record.kind == .subProcess ? instance.process.regions?.definitions[index] : nil
    }

    /// The cancel boundary event of a region, or of the loop that holds a region's instances.
    var regionCancelEvent: Int? {
        guard instance.process.regions?.definitions[index] != nil else { return nil }
        return element.boundaryEvents.first { model.elements[$0].event == .cancel }
    }
}
