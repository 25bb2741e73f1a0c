/// One executable process of a model file, checked and ready to run.
package struct ProcessModel: Hashable, Sendable {
    /// The process itself is element 0, and a scope precedes its children.
    package let elements: [Element]
    package let flows: [SequenceFlow]
    package let versionTag: String?
    /// The feature level that a cluster needs to deploy it: replicas of the previous release could not load it.
    package let featureLevel: UInt32
    /// Whether an element has one of Camunda's inbound or outbound connectors.
    package let hasConnectors: Bool
    /// The ids of the user tasks that an exclusion or a call of `completedBy` names.
    package let namedTasks: Set<String>
    private let elementIndexByID: [String: Int]

    /// - Precondition: `elements` begins with the process and has unique ids.
    package init(
        elements: [Element],
        flows: [SequenceFlow],
        versionTag: String?,
        featureLevel: UInt32 = 1,
        hasConnectors: Bool = false,
        namedTasks: Set<String> = []
    ) {
        precondition(elements.first?.kind == .process, "a process model begins with its process element")
        self.elements = elements
        self.flows = flows
        self.versionTag = versionTag
        self.featureLevel = featureLevel
        self.hasConnectors = hasConnectors
        self.namedTasks = namedTasks
        self.elementIndexByID = Dictionary(
            elements.enumerated().map { ($0.element.id, $0.offset) },
            uniquingKeysWith: { first, _ in first }
        )
    }

    /// The BPMN process id.
    package var id: String { elements[0].id }
    package var name: String? { elements[0].name }

    /// The position of the element with this id.
    package func index(of elementID: String) -> Int? { elementIndexByID[elementID] }

    /// The same process with its elements and flows reordered to match the indexes in stored data.
    ///
    /// - Returns: nil unless these are the IDs of all its elements and flows, with the process itself first.
    package func arranged(elements elementIDs: [String], flows flowIDs: [String]) -> ProcessModel? {
        let flowIndexByID = Dictionary(flows.enumerated().map { ($0.element.id, $0.offset) }) { first, _ in first }
        let elementOrder = elementIDs.compactMap { index(of: $0) }
        let flowOrder = flowIDs.compactMap { flowIndexByID[$0] }
        guard elementOrder.first == 0, elementOrder.count == elementIDs.count, flowOrder.count == flowIDs.count,
            Set(elementOrder).count == elements.count, elementOrder.count == elements.count,
            Set(flowOrder).count == flows.count, flowOrder.count == flows.count
        else { return nil }
        if elementOrder == Array(elements.indices), flowOrder == Array(flows.indices) { return self }
        var elementPlaces = [Int](repeating: 0, count: elements.count)
        for (place, index) in elementOrder.enumerated() { elementPlaces[index] = place }
        var flowPlaces = [Int](repeating: 0, count: flows.count)
        for (place, index) in flowOrder.enumerated() { flowPlaces[index] = place }
        return ProcessModel(
            elements: elementOrder.map { elements[$0].moved(elementPlaces, flowPlaces) },
            flows: flowOrder.map { index in
                var flow = flows[index]
                flow.source = elementPlaces[flow.source]
                flow.target = elementPlaces[flow.target]
                return flow
            },
            versionTag: versionTag,
            featureLevel: featureLevel,
            hasConnectors: hasConnectors,
            namedTasks: namedTasks
        )
    }

    /// The none start event directly inside a scope, if there is one.
    package func noneStartEvent(of scope: Int) -> Int? {
        elements[scope].children.first { elements[$0].kind == .startEvent && elements[$0].event == nil }
    }
}

extension Element {
    /// The element with its references mapped to the new indexes.
    fileprivate func moved(_ elementPlaces: [Int], _ flowPlaces: [Int]) -> Element {
        var element = self
        element.parent = parent.map { elementPlaces[$0] }
        element.attachedTo = attachedTo.map { elementPlaces[$0] }
        element.children = children.map { elementPlaces[$0] }
        element.boundaryEvents = boundaryEvents.map { elementPlaces[$0] }
        element.incoming = incoming.map { flowPlaces[$0] }
        element.outgoing = outgoing.map { flowPlaces[$0] }
        element.defaultFlow = defaultFlow.map { flowPlaces[$0] }
        return element
    }
}
