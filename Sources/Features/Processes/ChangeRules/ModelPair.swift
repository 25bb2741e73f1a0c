package import BPMNModel

/// The model of an instance, the model that it is to continue with, and what corresponds to what. Elements and flows
/// are named by their positions.
package struct ModelPair {
    let old: FlowGraph
    let new: FlowGraph
    package private(set) var elements = [0: 0]
    package private(set) var flows: [Int: Int] = [:]
    /// The inverse of `elements`.
    package private(set) var origins = [0: 0]
    private let givenFlows: [Int: Int]

    package var source: ProcessModel { old.model }
    package var target: ProcessModel { new.model }

    /// Maps what is not given by its id, unless another element is given that target.
    package init(
        from source: ProcessModel,
        to target: ProcessModel,
        elements givenElements: [Int: Int] = [:],
        flows givenFlows: [Int: Int] = [:]
    ) {
        old = FlowGraph(source)
        new = FlowGraph(target)
        self.givenFlows = givenFlows
        let taken = Set(givenElements.values)
        for index in source.elements.indices.dropFirst() {
            let namesake = target.index(of: source.elements[index].id).flatMap { taken.contains($0) ? nil : $0 }
            guard let found = givenElements[index] ?? namesake, found != 0 else { continue }
            elements[index] = found
            origins[found] = index
        }
        for (index, flow) in source.flows.enumerated() {
            let outgoing = elements[flow.source].map { target.elements[$0].outgoing } ?? []
            let end = elements[flow.target]
            let found =
                givenFlows[index] ?? outgoing.first { target.flows[$0].id == flow.id }
                ?? outgoing.first { target.flows[$0].target == end }
            flows[index] = found
        }
    }

    /// Whether a flow of the target continues one of the source.
    func isKnown(_ flow: Int) -> Bool {
        guard let origin = origins[target.flows[flow].source] else { return false }
        return source.elements[origin].outgoing.contains { flows[$0] == flow }
    }

    /// The flow of the target for a token on this one. If the element that it left is gone, the token steps back.
    ///
    /// - Parameter entry: the flow by which an element of the source was entered.
    func continuation(of first: Int, entry: (Int) -> Int?) -> Continuation {
        var trail = [first]
        while let flow = trail.last {
            if let found = flows[flow] { return .flow(found) }
            let left = source.flows[flow].source
            if let element = elements[left] {
                if let found = replacement(for: trail, leaving: element) { return .flow(found) }
                let gateway = source.elements[left]
                return gateway.outgoing.count > 1 && gateway.kind != .exclusiveGateway ? .branchRemoved : .unknown
            }
            let scope = source.elements[left].parent.flatMap { elements[$0] == nil ? $0 : nil }
            guard let earlier = entry(left) ?? scope.flatMap(entry), !trail.contains(earlier) else { break }
            trail.append(earlier)
        }
        return .unknown
    }

    enum Continuation {
        case flow(Int)
        /// The token was one of several that a split sent out, and the others continue without it.
        case branchRemoved
        case unknown
    }

    /// The one new flow from a target element that stands for these source flows.
    private func replacement(for trail: [Int], leaving element: Int) -> Int? {
        var added = target.elements[element].outgoing.filter { !isKnown($0) }
        let ids = Set(trail.map { source.flows[$0].id })
        if let namesake = added.first(where: { ids.contains(target.flows[$0].id) }) { return namesake }
        if added.count > 1, let goal = elements[source.flows[trail[0]].target] {
            added = added.filter { new.leads(from: target.flows[$0].target, to: goal) }
        }
        return added.count == 1 ? added[0] : nil
    }

    /// Whether a token is to stay on this flow whatever has happened after it.
    func isUnchanged(_ flow: Int) -> Bool {
        guard let found = flows[flow] else { return false }
        return givenFlows[flow] != nil || target.flows[found].target == elements[source.flows[flow].target]
    }

    package var difference: ModelDifference {
        var difference = ModelDifference()
        difference.added = target.elements.indices.filter { origins[$0] == nil }.map { target.elements[$0].id }
        for (index, element) in source.elements.enumerated() {
            guard let found = elements[index].map({ target.elements[$0] }) else {
                difference.removed.append(element.id)
                continue
            }
            if element.content != found.content { difference.changed.append(found.id) }
        }
        for (index, flow) in source.flows.enumerated() {
            guard let found = flows[index].map({ target.flows[$0] }) else { continue }
            // A flow that now leads to a new element, or past a removed one, says nothing more than those do.
            let end = elements[flow.target]
            let isRedirected = end != nil && end != found.target && origins[found.target] != nil
            if found.condition != flow.condition || isRedirected { difference.changed.append(found.id) }
        }
        return difference
    }
}

/// The ids of what differs between two models.
package struct ModelDifference: Hashable, Sendable {
    package var added: [String] = []
    package var removed: [String] = []
    /// Elements with other settings, and flows with another condition or target.
    package var changed: [String] = []

    package init() {}
}

extension Element {
    /// The element without its position and connections in the graph.
    fileprivate var content: Element {
        var element = self
        element.parent = nil
        element.attachedTo = nil
        element.defaultFlow = nil
        element.incoming = []
        element.outgoing = []
        element.children = []
        element.boundaryEvents = []
        return element
    }
}
