import BPMNModel

/// Where the tokens of one scope instance are.
package struct Marking: Hashable, Sendable {
    package var scope: Int
    package var elements: [Int]
    package var flows: [Int]

    package init(scope: Int, elements: [Int] = [], flows: [Int] = []) {
        self.scope = scope
        self.elements = elements
        self.flows = flows
    }
}

/// Plays a model forward from some markings, with every choice free, to find where tokens can get stuck.
///
/// Each scope is played on its own, with sub-processes as single nodes. No two elements compete for a token, so one
/// order of parallel steps finds all deadlocks.
struct Exploration {
    static let stateLimit = 20_000

    /// Elements at which tokens can wait for ever.
    private(set) var deadlocks: Set<Int> = []
    /// Those among them in a scope that cannot complete by any choice.
    private(set) var certainDeadlocks: Set<Int> = []
    /// An element from which no end can be reached.
    private(set) var endless: Int?
    private(set) var isComplete = true
    private(set) var stateCount = 0

    /// Sorted: a token on a flow is the flow's position, one in an element the complement of the element's.
    private typealias State = [Int]

    private let graph: FlowGraph
    private var model: ProcessModel { graph.model }
    private var reached: Set<Int> = []
    private var pending: [Marking]

    init(_ graph: FlowGraph, from markings: [Marking]) {
        self.graph = graph
        pending = markings
        var seen: Set<Marking> = []
        while let marking = pending.popLast() {
            if seen.insert(marking).inserted { explore(marking) }
        }
    }

    private mutating func explore(_ marking: Marking) {
        for child in model.elements[marking.scope].children where model.elements[child].kind == .eventSubProcess {
            enter(child)
        }
        let first = (marking.elements.map { ~$0 } + marking.flows).sorted()
        let tokenLimit = first.count + model.flows.count
        var (open, seen) = ([first], Set([first]))
        var stuck: Set<Int> = []
        var canComplete = false
        reached = []
        while let state = open.popLast() {
            // Large states cost more to copy and compare.
            stateCount += 1 + state.count / 32
            guard stateCount <= Self.stateLimit, state.count <= tokenLimit else {
                isComplete = false
                if stateCount > Self.stateLimit { break }
                continue
            }
            guard let (element, rest) = step(state) else {
                canComplete = canComplete || state.isEmpty
                if let flow = state.min(by: { rank(of: $0) < rank(of: $1) }) { stuck.insert(model.flows[flow].target) }
                continue
            }
            reached.insert(element)
            if state[0] >= 0, model.elements[element].kind == .subProcess { enter(element) }
            let ends = model.elements[element].abortsScope
            for next in ends ? [[]] : outcomes(of: element).map({ (rest + $0).sorted() })
            where seen.insert(next).inserted { open.append(next) }
        }
        deadlocks.formUnion(stuck)
        if !canComplete { certainDeadlocks.formUnion(stuck) }
        if endless == nil { endless = endlessElement(in: marking.scope) }
    }

    private mutating func enter(_ scope: Int) {
        for child in model.elements[scope].children where model.elements[child].kind == .startEvent {
            pending.append(Marking(scope: scope, elements: [child]))
        }
    }

    private func rank(of flow: Int) -> Int { graph.ranks[model.flows[flow].target] }

    /// An element that can run, and the tokens that it leaves; nil if none can.
    private func step(_ state: State) -> (element: Int, rest: State)? {
        if let first = state.first, first < 0 { return (~first, Array(state.dropFirst())) }
        func taking(_ flows: some Sequence<Int>) -> State {
            var rest = state
            for flow in flows { if let place = rest.firstIndex(of: flow) { rest.remove(at: place) } }
            return rest
        }
        var synchronizing: Int?
        // The last first, so that what a loop sends out has drained before the loop repeats.
        for flow in state.sorted(by: { rank(of: $0) > rank(of: $1) }) {
            let index = model.flows[flow].target
            let element = model.elements[index]
            switch element.kind {
            case .parallelGateway:
                if element.incoming.allSatisfy(state.contains) { return (index, taking(element.incoming)) }
            case .inclusiveGateway where element.incoming.count > 1,
                .complexGateway where element.activationCondition != nil:
                synchronizing = index
            default:
                let arrived = state.filter(element.incoming.contains).prefix(Int(element.startQuantity))
                if arrived.count == Int(element.startQuantity) { return (index, taking(arrived)) }
            }
        }
        // It continues when nothing else can move.
        return synchronizing.map { ($0, taking(model.elements[$0].incoming)) }
    }

    /// The sets of flows that an element may be left by.
    private func outcomes(of index: Int) -> [[Int]] {
        let element = model.elements[index]
        var outcomes = choices(of: element)
        let usual = outcomes[0]
        for event in element.boundaryEvents.map({ model.elements[$0] }) {
            if case .compensation? = event.event { continue }
            outcomes += choices(of: event).map { event.isInterrupting ? $0 : usual + $0 }
        }
        return outcomes
    }

    private func choices(of element: Element) -> [[Int]] {
        let outgoing = element.outgoing
        if outgoing.count > 1, element.kind == .exclusiveGateway || element.kind == .eventBasedGateway {
            return outgoing.map { [$0] }
        }
        let isFree = outgoing.count > 1 && element.kind != .parallelGateway
        let optional = outgoing.filter { isFree && $0 != element.defaultFlow && model.flows[$0].condition != nil }
        let fixed = outgoing.filter { !optional.contains($0) && $0 != element.defaultFlow }
        var subsets: [[Int]] = optional.map { [$0] } + [optional]
        if optional.count <= 6 {
            subsets = optional.reduce([[Int]]([[]])) { sets, flow in sets + sets.map { $0 + [flow] } }
        }
        subsets.removeAll(where: \.isEmpty)
        let otherwise = element.defaultFlow.map { [$0] } ?? []
        // Taking no flow at all is an incident, not a way to continue.
        if subsets.isEmpty || !(fixed + otherwise).isEmpty { subsets.append(otherwise) }
        return subsets.map { subset in
            (fixed + subset).flatMap { repeatElement($0, count: Int(element.completionQuantity)) }
        }
    }

    /// A reached element that leads to no end, in a scope that nothing else can end.
    private func endlessElement(in scope: Int) -> Int? {
        let children = model.elements[scope].children
        let canBeEnded = children.contains {
            model.elements[$0].abortsScope || model.elements[$0].kind == .eventSubProcess
        }
        guard !canBeEnded, model.elements[scope].boundaryEvents.isEmpty else { return nil }
        var open = children.filter { model.elements[$0].outgoing.isEmpty }
        var ending = Set(open)
        while let index = open.popLast() {
            let element = model.elements[index]
            var earlier = element.incoming.map { model.flows[$0].source }
            if let host = element.attachedTo, element.isInterrupting, !element.outgoing.isEmpty { earlier.append(host) }
            open += earlier.filter { ending.insert($0).inserted }
        }
        return reached.subtracting(ending).min()
    }
}

extension Element {
    /// Whether reaching it ends all other tokens of its scope.
    fileprivate var abortsScope: Bool {
        guard kind == .endEvent, let event else { return false }
        if case .error = event { return true }
        return event.endsScope
    }
}
