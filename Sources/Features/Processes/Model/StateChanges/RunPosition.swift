import BPMNModel

/// How far a run has come, in one version of its bundle. Comparing two of them tells whether the run can move from the
/// one to the other, where steps with the same id are the same.
struct RunPosition {
    private let model: ProcessModel
    private let active: Set<Int>
    /// The elements that a sequence flow from an active one leads to, directly or not.
    private var reached: Set<Int> = []
    /// The elements that are active or may still start, leaving out further items of running loops.
    private var ahead: Set<Int> = []

    /// - Parameter records: the run's active elements. All of them exist in the model.
    init(_ records: [ElementInstanceRecord], in model: ProcessModel) {
        self.model = model
        active = Set(records.compactMap { model.index(of: $0.elementID) })
        var open = active.sorted()
        while let element = open.popLast().map({ model.elements[$0] }) {
            open += element.outgoing.map { model.flows[$0].target }.filter { reached.insert($0).inserted }
        }
        let begun = Set(records.filter { $0.state != .activating }.compactMap { model.index(of: $0.elementID) })
        (ahead, open) = (active, active.sorted())
        while let index = open.popLast() {
            let element = model.elements[index]
            let inside = element.children.filter {
                !begun.contains(index) || model.elements[$0].kind == .eventSubProcess
            }
            let next = element.outgoing.map { model.flows[$0].target } + element.boundaryEvents + inside
            open += next.filter { ahead.insert($0).inserted }
        }
    }

    /// Why a run at `earlier` cannot continue here; empty if it can.
    func objections(comingFrom earlier: RunPosition) -> [String] {
        var found = missingResults(comingFrom: earlier).map {
            "Later steps read '\($0)', but its step comes before the failed one and has not run"
        }
        for index in active.sorted() {
            let new = model.elements[index]
            guard let old = earlier.model.index(of: new.id).map({ earlier.model.elements[$0] }) else { continue }
            if old.loop?.inputElement != new.loop?.inputElement
                || old.loop?.output?.collection != new.loop?.output?.collection
            {
                found.append("The loop '\(new.id)' is running, so it must keep its 'as', and its 'collect' or none")
            }
            if let action = Self.action(ofUnnamed: new.id), unnamed(action) != earlier.unnamed(action) {
                found.append(
                    "The step '\(new.id)' has no id, and other '\(action)' steps without one were added or removed"
                )
            }
        }
        if openJoins != earlier.openJoins || ids(overtaken) != earlier.ids(earlier.overtaken) {
            found.append("The branches of a running 'parallel' were changed")
        }
        return found
    }

    /// The steps that the run has passed without running them, because only this version has them there.
    func skippedSteps(comingFrom earlier: RunPosition) -> [String] {
        let passed = earlier.ids(earlier.behind)
        return behind.sorted().filter { ElementUse($0, in: model).isTask }.map { model.elements[$0].id }
            .filter { !passed.contains($0) && !$0.contains(".") }
    }

    private var behind: Set<Int> { Set(model.elements.indices).subtracting(ahead) }
    private var overtaken: Set<Int> { reached.intersection(active) }

    private func ids(_ indices: Set<Int>) -> Set<String> { Set(indices.map { model.elements[$0].id }) }

    /// The names that remaining steps read, and that neither they nor a step that has been passed will have set.
    private func missingResults(comingFrom earlier: RunPosition) -> [String] {
        let loops = active.filter { model.elements[$0].loop != nil }
        let (coming, had) = (results(of: ahead), earlier.results(of: earlier.behind))
        let lacking = results(of: behind).filter { coming[$0.key] == nil && had[$0.key] != $0.value }
        var missing = reads(of: ahead).filter { lacking[$0] != nil }
        // Further items run all steps of their loop, so they lack only what is set outside it.
        let repeated = behind.filter { !loops.isDisjoint(with: model.scopes(around: $0)) }
        let setAgain = results(of: repeated)
        missing.formUnion(reads(of: repeated).filter { lacking[$0] != nil && setAgain[$0] == nil })
        return missing.sorted()
    }

    private func use(_ index: Int) -> VariableUse {
        let use = ElementUse(index, in: model)
        return use.entry + use.work + use.exit + use.loopEntry + use.loopExit
    }

    private func reads(of indices: Set<Int>) -> Set<String> {
        Set(indices.flatMap { use($0).reads }).subtracting([VariableLockRecord.all])
    }

    /// The variables that these elements set, each with the id of the innermost loop that it is local to.
    private func results(of indices: Set<Int>) -> [String: String] {
        var found: [String: String] = [:]
        for index in indices.sorted() {
            let loop = model.scopes(around: index).first { model.elements[$0].loop != nil }
            for name in use(index).writes { found[name] = model.elements[loop ?? 0].id }
        }
        return found
    }

    /// For each join whose fork has been passed, the number of branches.
    private var openJoins: [String: Int] {
        let coming = ids(ahead)
        let joins = ahead.map { model.elements[$0] }.filter {
            $0.kind == .parallelGateway && $0.id.hasSuffix(".join") && !coming.contains($0.id.dropLast(4) + "fork")
        }
        return Dictionary(joins.map { ($0.id, $0.incoming.count) }) { first, _ in first }
    }

    /// Steps without an id are numbered in the order of the file, like `http-2`.
    private static func action(ofUnnamed id: String) -> Substring? {
        let step = id.prefix { $0 != "." }
        return step.lastIndex(of: "-").flatMap { Int(step[$0...].dropFirst()) == nil ? nil : step[..<$0] }
    }

    private func unnamed(_ action: Substring) -> Int {
        let steps = model.elements.dropFirst().filter { Self.action(ofUnnamed: $0.id) == action }
        return Set(steps.map { $0.id.prefix { $0 != "." } }).count
    }
}
