import FEELChecking

/// The types that decisions and forms give to variables, and the parts of a model that come after them.
struct ResultReach {
    private struct Result {
        /// The decision or form.
        let origin: String
        let type: StaticType
        /// The ids of the elements and flows that can follow it.
        let reached: Set<String>
    }

    /// Each takes a walk through the model.
    private static let elementLimit = 200

    /// By the id of an element or flow: what can follow it directly.
    private var successors: [String: [String]] = [:]
    private var results: [String: [Result]] = [:]
    private var elementCount = 0

    init(_ tree: XMLTree) {
        for node in tree.nodes.indices where tree[node].namespace == .bpmn {
            guard let id = tree.attribute("id", of: node) else { continue }
            if let before = tree.attribute("attachedToRef", of: node) ?? tree.attribute("sourceRef", of: node) {
                self.successors[before, default: []].append(id)
            }
            if let target = tree.attribute("targetRef", of: node) { self.successors[id, default: []].append(target) }
        }
    }

    /// - Parameter ids: of the element that sets the variables, and of those around it.
    mutating func add(_ types: [String: StaticType], from origin: String, after ids: [String]) {
        self.elementCount += 1
        guard self.elementCount <= Self.elementLimit else { return self.results.removeAll() }
        var reached: Set<String> = []
        var pending = ids
        while let id = pending.popLast() {
            pending += (self.successors[id] ?? []).filter { reached.insert($0).inserted }
        }
        for (name, type) in types {
            self.results[name, default: []].append(Result(origin: origin, type: type, reached: reached))
        }
    }

    /// - Parameter ids: of an element or flow, and of those around it.
    func types(at ids: [String]) -> [String: StaticType] {
        self.results.compactMapValues { results -> StaticType? in
            let earlier = results.filter { ids.contains(where: $0.reached.contains) }
            guard let first = earlier.first else { return nil }
            return earlier.filter { $0.origin != first.origin }.reduce(first.type) { $0.union($1.type) }
        }
    }
}
