import BPMNModel

/// How far an instance has come, in terms of one model.
struct Position {
    let process: CompiledProcess
    let active: Set<Int>
    /// Those of `active` that have evaluated their inputs, and will not do so again.
    let begun: Set<Int>
    /// The elements that are active or may still start, leaving out further items of running loops.
    private(set) var ahead: Set<Int>

    var model: ProcessModel { process.model }

    /// - Parameter entered: the elements that tokens are on their way to.
    init(in process: CompiledProcess, active: Set<Int>, begun: Set<Int>, entered: [Int] = []) {
        (self.process, self.active, self.begun) = (process, active, begun)
        let model = process.model
        ahead = active.union(entered)
        var open = ahead.sorted()
        while let index = open.popLast() {
            let element = model.elements[index]
            let inside = element.children.filter {
                !begun.contains(index) || element.adHoc != nil || model.elements[$0].kind == .eventSubProcess
            }
            let next = element.outgoing.map { model.flows[$0].target } + element.boundaryEvents + inside
            open += next.filter { ahead.insert($0).inserted }
        }
    }

    /// The elements that the instance has passed, whether they ran or not.
    var behind: Set<Int> {
        Set(model.elements.indices).subtracting(ahead).filter { index in
            !([index] + model.scopes(around: index)).contains { model.elements[$0].isForCompensation }
        }
    }

    /// Those of `behind` that further items of running loops will run.
    var repeated: Set<Int> {
        let loops = active.filter { model.elements[$0].loop != nil }
        return loops.isEmpty ? [] : behind.filter { !loops.isDisjoint(with: model.scopes(around: $0)) }
    }

    func ids(_ indices: Set<Int>) -> Set<String> { Set(indices.map { model.elements[$0].id }) }

    /// The variables that these elements are known to set, each with the id of the innermost loop that it is local to.
    func results(of indices: Set<Int>) -> [String: String] {
        var found: [String: String] = [:]
        for index in indices.sorted() {
            let loop = model.scopes(around: index).first { model.elements[$0].loop != nil }
            for name in process.use(of: index).whole.writes { found[name] = model.elements[loop ?? 0].id }
        }
        found[VariableLockRecord.all] = nil
        return found
    }

    /// The variables that a scope gets when it starts.
    func locals(of scope: Int) -> Set<String> {
        process.use(of: scope).locals.union(model.elements[scope].inputs.map(\.name))
    }

    /// The variables that an element has yet to read, other than those of scopes that have yet to start.
    func reads(of index: Int) -> Set<String> {
        let use = process.use(of: index)
        let hasBegun = begun.contains(index) && model.elements[index].loop == nil
        let reads = hasBegun ? use.exit.reads : use.whole.reads
        return model.scopes(around: index).filter { !begun.contains($0) }.reduce(reads) {
            $0.subtracting(locals(of: $1))
        }
    }
}

extension ElementUse {
    var whole: VariableUse { entry + work + exit + loopEntry + loopExit }
}

extension CheckedChange {
    /// Where the instance is, and where it would be. Its tokens must have been mapped.
    func positions() -> (before: Position, after: Position) {
        let created = Set(sites.values.flatMap(\.path) + tokens.flatMap(\.site.path))
        let begun = elements.records.filter { $0.state != .activating && !restarts($0) }
        let places = Set(kept.compactMap { counterpart(of: $0) })
        let before = Position(
            in: source,
            active: Set(elements.records.compactMap { source.model.index(of: $0.elementID) }),
            begun: Set(begun.compactMap { source.model.index(of: $0.elementID) })
        )
        let after = Position(
            in: target,
            active: places.union(created),
            begun: places.intersection(begun.compactMap { counterpart(of: $0) }).union(created),
            entered: tokens.map { target.model.flows[$0.flow].target }
        )
        return (before, after)
    }
}
