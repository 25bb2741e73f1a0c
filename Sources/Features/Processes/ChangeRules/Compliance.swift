import BPMNModel

/// Compares what an instance has done with the target model: which new elements it has passed already, and where its
/// tokens continue. Only the current pass of a loop counts.
package struct Compliance {
    /// Findings about the past, which a change may be allowed to ignore.
    package private(set) var violations: [Violation] = []
    package private(set) var warnings: [Violation] = []

    private let pair: ModelPair
    private let history: History
    private var before: Trace
    private var after: Trace
    /// Target scopes that count as started only because they now contain something that has.
    private var wrappers: Set<Int> = []
    /// The target flows that tokens continue on, each with the source flow of the token.
    private var placed: [Int: Int] = [:]

    /// - Parameter dropped: active source elements that count as never started, with all inside them.
    package init(_ pair: ModelPair, _ history: History, dropped: Set<Int>) {
        self.pair = pair
        self.history = history
        let source = pair.source
        let pass = history.currentPass(in: pair.old)
        before = Trace(graph: pair.old, progress: pass, everCompleted: history.everCompleted)
        after = Trace(graph: pair.new)
        for (index, progress) in pass.sorted(by: { $0.key < $1.key }) {
            if sequence(first: index, next: { source.elements[$0].parent }).contains(where: dropped.contains) {
                continue
            }
            if let found = pair.elements[index] {
                after.progress[found] = progress
                if history.everCompleted.contains(index) { after.everCompleted.insert(found) }
            } else if progress == .completed, !source.elements[index].onlyRoutes {
                let id = source.elements[index].id
                warnings.add(.pastRemoval, id, "'\(id)' has completed already. Its results stay")
            }
        }
        startWrappers()
        before.findPassed()
        after.findPassed()
    }

    private mutating func startWrappers() {
        for (index, progress) in after.progress.sorted(by: { $0.key < $1.key }) {
            var next = pair.target.elements[index].parent
            while let scope = next, after.progress[scope] == nil || wrappers.contains(scope) {
                wrappers.insert(scope)
                if after.progress[scope] != .active {
                    after.progress[scope] = progress == .active ? .active : .completed
                }
                next = pair.target.elements[scope].parent
            }
        }
        after.everCompleted.formUnion(wrappers.filter { after.progress[$0] == .completed })
    }

    /// Whether a source element has started in the current pass, and how far it has come.
    package func progress(of element: Int) -> History.Progress? { before.progress[element] }

    /// Whether a target element has started, leads to one that has, or is in a scope that has ended.
    package func hasPassed(_ element: Int) -> Bool { after.passed.contains(element) }

    // MARK: Tokens

    /// The target flows on which a token continues that is on this source flow.
    ///
    /// - Returns: nil if the target does not tell.
    package mutating func place(tokenOn flow: Int) -> [Int]? {
        let (history, source) = (history, pair.source)
        switch pair.continuation(of: flow, entry: { history.entry(of: $0, in: source) }) {
        case .unknown: return nil
        case .branchRemoved: return []
        case .flow(let found):
            // Tokens that step back to a removed split become one again.
            let flows = pair.isUnchanged(flow) ? [found] : advance(found).filter { placed[$0, default: flow] == flow }
            for next in flows { placed[next] = flow }
            return flows
        }
    }

    /// The same for the token of a dropped element, which returns to the flow that it came by.
    package mutating func place(tokenOf element: Int) -> [Int]? {
        guard let flow = history.entry(of: element, in: pair.source) else { return nil }
        return place(tokenOn: flow)
    }

    /// Checks the past. Call it after all tokens are placed.
    ///
    /// - Returns: the first flows of new parallel branches whose split has been passed, and whose join has not.
    package mutating func finish() -> [Int] {
        let target = pair.target
        var branches: [Int] = []
        var seen = Set(placed.keys)
        for (index, progress) in after.progress.sorted(by: { $0.key < $1.key }) {
            checkEntry(of: index)
            if progress == .active { checkExit(of: index) }
            for first in certainFlows(around: index) {
                for flow in advance(first) where seen.insert(flow).inserted {
                    if target.elements[target.flows[flow].source].outgoing.count > 1, !pair.isKnown(flow) {
                        branches.append(flow)
                    } else {
                        noteMissingToken(on: flow)
                    }
                }
            }
        }
        return branches
    }

    /// Flows that the instance would have taken in the target, given that this element has started.
    private func certainFlows(around index: Int) -> [Int] {
        let (target, element) = (pair.target, pair.target.elements[index])
        var flows: [Int] = []
        if element.incoming.count == 1, case let split = target.flows[element.incoming[0]].source,
            target.elements[split].kind == .parallelGateway, pair.origins[split] == nil
        {
            flows = target.elements[split].outgoing
        }
        guard after.progress[index] == .completed, !element.isChoice, !wrappers.contains(index) else { return flows }
        return flows + element.outgoing.filter { target.flows[$0].condition == nil && $0 != element.defaultFlow }
    }

    /// Moves a token past all that the instance has passed already.
    ///
    /// - Returns: the flows on which it, or the tokens that it splits into, are still ahead of the instance.
    private mutating func advance(_ first: Int) -> [Int] {
        let target = pair.target
        var (open, seen, ahead) = ([first], Set<Int>(), [Int]())
        while let flow = open.popLast() {
            guard seen.insert(flow).inserted else { continue }
            guard after.isBehind(flow) else {
                ahead.append(flow)
                continue
            }
            let index = target.flows[flow].target
            let element = target.elements[index]
            if wrappers.contains(index) {
                open += target.noneStartEvent(of: index).map { target.elements[$0].outgoing } ?? []
            } else if after.progress[index] == nil, !element.isChoice {
                if pair.origins[index] == nil { noteSkipped(index) }
                open += element.outgoing.filter { target.flows[$0].condition == nil }
                if element.outgoing.isEmpty, let scope = element.parent, wrappers.contains(scope) {
                    open += target.elements[scope].outgoing
                }
            }
        }
        return ahead
    }

    // MARK: The past

    /// A started element must be reachable in the target without work that has not been done.
    private mutating func checkEntry(of index: Int) {
        guard !after.explains(index) else { return }
        let missed = after.unfinished(before: index)
        let added = missed.filter { pair.origins[$0] == nil }
        for element in added { noteSkipped(element) }
        guard added.isEmpty, let first = missed.first, pair.origins[index].map(before.explains) ?? true else { return }
        let (id, later) = (pair.target.elements[first].id, pair.target.elements[index].id)
        violations.add(.order, id, "'\(id)' has not completed, but would come before '\(later)', which has started")
    }

    /// An active element must not lead to what has started already, which would then run twice.
    private mutating func checkExit(of index: Int) {
        let element = pair.target.elements[index]
        guard element.outgoing.contains(where: after.isBehind), let origin = pair.origins[index],
            !pair.source.elements[origin].outgoing.contains(where: before.isBehind)
        else { return }
        violations.add(.order, element.id, "'\(element.id)' is active, but would come before steps that have started")
    }

    /// The target would have a token on this flow, and the instance has none.
    private mutating func noteMissingToken(on flow: Int) {
        let (left, next) = (pair.target.flows[flow].source, pair.target.flows[flow].target)
        guard pair.origins[next] != nil else { return noteSkipped(next) }
        // An interruption may have taken the token elsewhere, and a join is left to the check of soundness.
        let successors = pair.origins[left].map { pair.source.elements[$0].outgoing } ?? []
        let element = pair.target.elements[next]
        guard !pair.isKnown(flow), element.incoming.count == 1, !element.outgoing.isEmpty || !element.onlyRoutes,
            !successors.contains(where: { before.progress[pair.source.flows[$0].target] == .terminated })
        else { return }
        violations.add(.order, element.id, "The instance is already past the new place of '\(element.id)'")
    }

    private mutating func noteSkipped(_ index: Int) {
        let element = pair.target.elements[index]
        guard !element.onlyRoutes else { return }
        violations.add(.pastInsert, element.id, "The instance is already past '\(element.id)', so it would not run")
    }
}
