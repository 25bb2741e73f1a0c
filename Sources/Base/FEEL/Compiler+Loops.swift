/// `for`, `some` and `every`.
extension Compiler {
    /// One iterator; its value is in the slot after those of the iterators before it.
    struct Iterator: Sendable {
        let source: Operation
        /// The other end of `first .. last`; nil when `source` is a list.
        let last: Operation?
        var scans: [KeyScan] = []
    }

    /// Compiles iterators and, with their names in scope, what is done for each combination.
    ///
    /// - Parameter deciding: the comparison by which the body, a condition, passes over elements with another key.
    private mutating func loop(
        _ nodes: [IteratorNode],
        _ body: Node,
        deciding: ComparisonOperator? = nil
    ) -> (iterators: [Iterator], body: Operation) {
        var iterators: [Iterator] = []
        for node in nodes {
            let source = self.compile(node.source)
            iterators.append(Iterator(source: source, last: node.last.map { self.compile($0) }))
            if let deciding, iterators.count == nodes.count {
                iterators[nodes.count - 1].scans = self.scans(in: body, for: deciding, element: node.name)
            }
            self.push(.variable(node.name))
        }
        let body = self.compile(body)
        self.pop(nodes.count)
        return (iterators, body)
    }

    mutating func iteration(_ node: IterationNode) -> Operation {
        if node.usesPartial { return self.iterationWithPartial(node) }
        let (iterators, body) = self.loop(node.iterators, node.body)
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            var results: [FEELValue] = []
            let isComplete = try evaluator.forEach(iterators[...]) { evaluator throws(FEELEvaluationError) in
                let mark = evaluator.trail.count
                let value = try body.evaluate(&evaluator)
                evaluator.trail.nest(at: .index(results.count), since: mark)
                try evaluator.produce(bytes: MemoryLayout<FEELValue>.stride)
                results.append(value)
                return true
            }
            evaluator.leave()
            return isComplete == nil ? .null : .list(results)
        }
    }

    /// The results so far are a variable, in a slot before those of the iterators.
    private mutating func iterationWithPartial(_ node: IterationNode) -> Operation {
        let (iterators, body) = self.bind(.variable("partial")) { $0.loop(node.iterators, node.body) }
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            let slot = evaluator.slots.count
            evaluator.slots.append(.list([]))
            var results: [FEELValue] = []
            let isComplete = try evaluator.forEach(iterators[...]) { evaluator throws(FEELEvaluationError) in
                let mark = evaluator.trail.count
                let value = try body.evaluate(&evaluator)
                evaluator.trail.nest(at: .index(results.count), since: mark)
                try evaluator.produce(bytes: MemoryLayout<FEELValue>.stride)
                results.append(value)
                // Results that hold earlier ones could grow deeper with each turn.
                try evaluator.checkSize(of: value)
                try evaluator.step(count: results.count / 16)
                evaluator.slots[slot] = .list(results)
                return true
            }
            evaluator.slots.removeLast()
            evaluator.leave()
            return isComplete == nil ? .null : .list(results)
        }
    }

    mutating func quantified(_ isEvery: Bool, _ iterators: [IteratorNode], _ condition: Node) -> Operation {
        let (iterators, condition) = self.loop(iterators, condition, deciding: isEvery ? .notEqual : .equal)
        return Operation { evaluator throws(FEELEvaluationError) in
            try evaluator.begin()
            let mark = evaluator.trail.count
            var hasNull = false
            let isComplete = try evaluator.forEach(iterators[...]) { evaluator throws(FEELEvaluationError) in
                switch try condition.evaluate(&evaluator) {
                case .boolean(let outcome): return outcome == isEvery
                case let other:
                    evaluator.refuse(condition: other, after: "satisfies")
                    hasNull = true
                    return true
                }
            }
            evaluator.leave()
            guard let isComplete, !(isComplete && hasNull) else { return .null }
            evaluator.trail.drop(mark..<evaluator.trail.count)
            return .boolean(isComplete == isEvery)
        }
    }
}

extension Evaluator {
    /// Notes that a condition is neither true nor false.
    mutating func refuse(condition: FEELValue, after word: String) {
        let type = condition.typeName
        _ = self.null("The condition after '\(word)' must be a boolean, not \(type)", as: Evaluator.fault(condition))
    }

    /// Runs a body for every combination of the iterators. False if the body stopped it, nil if a source cannot be
    /// iterated.
    fileprivate mutating func forEach(
        _ iterators: ArraySlice<Compiler.Iterator>,
        _ body: (inout Evaluator) throws(FEELEvaluationError) -> Bool
    ) throws(FEELEvaluationError) -> Bool? {
        guard let iterator = iterators.first else { return try body(&self) }
        let mark = self.trail.count
        guard var elements = try self.elements(iterator) else { return nil }
        let source = mark..<self.trail.count
        // The body has taken over the failures of the elements that it has read.
        defer { self.trail.drop(source) }
        var position = 0
        let rest = iterators.dropFirst()
        let slot = self.slots.count
        self.slots.append(.null)
        while let element = elements.next() {
            try self.step()
            self.slots[slot] = element
            if !source.isEmpty { self.trail.bind(source, at: .index(position), to: slot) }
            position += 1
            let outcome = try rest.isEmpty ? body(&self) : self.forEach(rest, body)
            self.trail.thin(since: source.upperBound)
            if outcome != true {
                self.slots.removeLast()
                return outcome
            }
        }
        self.slots.removeLast()
        return true
    }

    private mutating func elements(_ iterator: Compiler.Iterator) throws(FEELEvaluationError) -> ElementSequence? {
        let mark = self.trail.count
        let source = try iterator.source.evaluate(&self)
        if let last = iterator.last {
            let end = try last.evaluate(&self)
            if let sequence = ElementSequence(from: source, through: end, isDescendingAllowed: true) { return sequence }
            _ = self.null(
                "A range with '..' needs numbers or dates, not \(source.typeName) and \(end.typeName)",
                as: Evaluator.fault(source, end)
            )
            return nil
        }
        switch source {
        case .list(let elements):
            if elements.count == 1, case .range(let range) = elements[0] {
                // `[1..3]` in brackets of its own, as the grammar reads `[[1..3]]`, stays a list of a range.
                return ElementSequence(elements: [.range(range)])
            }
            // Failures are found by the positions of their elements.
            let scans = self.trail.count == mark ? iterator.scans : []
            return ElementSequence(elements: try self.candidates(among: elements, by: scans))
        case .range(let range):
            if let sequence = ElementSequence(range) { return sequence }
            _ = self.null(
                "Only a closed, ascending range of numbers or dates can be iterated",
                as: Evaluator.fault(range.start, range.end)
            )
            return nil
        case .null:
            self.warn("The list to iterate is Null")
            return nil
        default: return ElementSequence(elements: [source])
        }
    }
}
