package import BPMNModel

/// Which of the remaining steps of an instance can set a variable before another reads it. Every decision is open.
package struct DataFlow {
    /// What an element does with the variables around it.
    package struct Step {
        package var reads: Set<String> = []
        /// Those of `reads` without which it cannot run.
        package var required: Set<String> = []
        /// What the conditions of its outgoing flows read, after its own work.
        package var decisive: Set<String> = []
        /// `*` stands for any.
        package var writes: Set<String> = []
        /// The variables that it has in its own scope.
        package var locals: Set<String> = []

        package init() {}
    }

    /// A variable that an element reads, and that no earlier step is known to set.
    package struct Gap {
        package let element: Int
        package let name: String
        /// Whether it is required, and no earlier step could set it either.
        package let isFatal: Bool
        /// The earlier steps that can set any variable.
        package let possibleWriters: [Int]
    }

    private static let gapLimit = 200

    private let model: ProcessModel
    private let active: Set<Int>
    /// The elements that can be entered next.
    private var frontier: [Int]
    private var steps: [Int: Step] = [:]

    /// - Parameters:
    ///   - active: the elements that have begun, with the scopes around them.
    ///   - entered: the elements that tokens are on their way to.
    package init(_ model: ProcessModel, active: [Int], entered: [Int], step: (Int) throws -> Step) rethrows {
        (self.model, self.active, frontier) = (model, Set(active), entered)
        for index in self.active.sorted() {
            let element = model.elements[index]
            if element.children.isEmpty || element.loop != nil || element.adHoc != nil {
                frontier += successors(of: index)
            } else {
                frontier +=
                    element.boundaryEvents + element.children.filter { model.elements[$0].kind == .eventSubProcess }
            }
        }
        for index in reachable(before: nil).union(self.active) {
            for scope in sequence(first: index, next: { model.elements[$0].parent }) where steps[scope] == nil {
                steps[scope] = try step(scope)
            }
        }
    }

    /// In the order of the model, the fatal ones of an element first.
    package func gaps(exists: (String) throws -> Bool) rethrows -> [Gap] {
        var gaps: [Gap] = []
        let coming = reachable(before: nil)
        for index in coming.union(active).sorted() where gaps.count < Self.gapLimit {
            guard let step = steps[index] else { continue }
            let scopes = sequence(first: index) { model.elements[$0].parent }
            let reads = coming.contains(index) ? step.reads : []
            let names = try reads.union(step.decisive.subtracting(step.writes)).sorted().filter { name in
                try !scopes.contains { steps[$0]?.locals.contains(name) == true } && !exists(name)
            }
            guard !names.isEmpty else { continue }
            // A scope writes when it ends, which is after what is inside it.
            let earlier = reachable(before: index).union(active).subtracting(scopes.filter { !active.contains($0) })
            let written = earlier.reduce(into: Set<String>()) { $0.formUnion(steps[$1]?.writes ?? []) }
            let found = names.filter { !written.contains($0) }.map { name in
                let writers = earlier.union(reads.contains(name) ? [] : [index]).sorted()
                    .filter { steps[$0]?.writes.contains("*") == true }
                let isFatal = reads.contains(name) && step.required.contains(name) && writers.isEmpty
                return Gap(element: index, name: name, isFatal: isFatal, possibleWriters: writers)
            }
            gaps += found.filter(\.isFatal) + found.filter { !$0.isFatal }
        }
        return gaps
    }

    /// The elements that can be entered without passing one.
    private func reachable(before barrier: Int?) -> Set<Int> {
        var (open, seen) = (frontier, Set<Int>())
        while let index = open.popLast() {
            if index != barrier, seen.insert(index).inserted { open += successors(of: index) }
        }
        return seen
    }

    private func successors(of index: Int) -> [Int] {
        let element = model.elements[index]
        let entries = element.children.filter {
            let child = model.elements[$0]
            return child.incoming.isEmpty && child.attachedTo == nil && !child.isForCompensation
        }
        var next = entries + element.boundaryEvents.filter { !model.elements[$0].outgoing.isEmpty }
        guard entries.isEmpty else { return next }
        // An element without outgoing flows ends its scope.
        let scopes = sequence(first: index) { model.elements[$0].parent }
        if let left = scopes.first(where: { !model.elements[$0].outgoing.isEmpty }) {
            next += model.elements[left].outgoing.map { model.flows[$0].target }
        }
        return next
    }
}
