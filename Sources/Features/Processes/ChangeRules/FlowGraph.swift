import BPMNModel

/// A model without the flows that close its loops, so that "before" and "after" have a meaning.
struct FlowGraph {
    let model: ProcessModel
    private(set) var backFlows: Set<Int> = []
    /// Each element precedes those that it leads to or contains.
    private(set) var order: [Int] = []
    /// The position of each element in `order`.
    private(set) var ranks: [Int]

    init(_ model: ProcessModel) {
        self.model = model
        ranks = Array(repeating: 0, count: model.elements.count)
        var isSeen = Array(repeating: false, count: model.elements.count)
        var isOpen = isSeen
        for root in model.elements.indices where !isSeen[root] {
            var stack = [(element: root, rest: edges(from: root)[...])]
            (isSeen[root], isOpen[root]) = (true, true)
            while let top = stack.indices.last {
                guard let edge = stack[top].rest.popFirst() else {
                    isOpen[stack[top].element] = false
                    order.append(stack.removeLast().element)
                    continue
                }
                if isOpen[edge.target], let flow = edge.flow { backFlows.insert(flow) }
                guard !isSeen[edge.target] else { continue }
                (isSeen[edge.target], isOpen[edge.target]) = (true, true)
                stack.append((edge.target, edges(from: edge.target)[...]))
            }
        }
        order.reverse()
        for (rank, element) in order.enumerated() { ranks[element] = rank }
    }

    /// The targets of an element's flows, its boundary events, and the elements inside it that no flow enters.
    func successors(of element: Int) -> [Int] {
        edges(from: element).filter { edge in edge.flow.map { !backFlows.contains($0) } ?? true }.map(\.target)
    }

    func leads(from first: Int, to goal: Int) -> Bool {
        var (open, seen) = ([first], Set([first]))
        while let element = open.popLast() { open += successors(of: element).filter { seen.insert($0).inserted } }
        return seen.contains(goal)
    }

    private func edges(from index: Int) -> [(flow: Int?, target: Int)] {
        let element = model.elements[index]
        let entries = element.children.filter {
            model.elements[$0].incoming.isEmpty && model.elements[$0].attachedTo == nil
        }
        var edges: [(flow: Int?, target: Int)] = element.outgoing.map { ($0, model.flows[$0].target) }
        for target in element.boundaryEvents + entries { edges.append((nil, target)) }
        return edges
    }
}

extension Element {
    var isGateway: Bool { kind.traits.role == .gateway }

    /// Whether variables or events decide which of its flows are taken.
    var isChoice: Bool { isGateway && kind != .parallelGateway && outgoing.count > 1 }

    /// Whether it only routes tokens, so that skipping it leaves no work undone.
    var onlyRoutes: Bool { isGateway || kind == .startEvent || kind == .endEvent && event == nil && job == nil }
}
