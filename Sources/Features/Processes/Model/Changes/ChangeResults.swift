import BPMNModel
import ChangeRules
import FEEL

/// The signs that a change leaves a step without a variable that it counts on.
extension CheckedChange {
    /// Finds reads of what only the target sets in steps that are behind the instance, as after a renaming.
    mutating func checkPassedResults(
        _ compliance: Compliance,
        _ before: Position,
        _ after: Position,
        gaps: [DataFlow.Gap],
        exists: (String) throws -> Bool
    ) throws {
        let model = target.model
        let completed = Set(source.model.elements.indices.filter { compliance.progress(of: $0) == .completed })
        let done = Set(completed.compactMap { pair.elements[$0] })
        let had = before.results(of: before.behind.union(completed))
        var lacking = Set(
            try after.results(of: after.behind.union(done))
                .filter { try had[$0.key] != $0.value && (had[$0.key] != nil || !exists($0.key)) }.keys
        )
        // The input mappings of running scopes are behind it too.
        for scope in after.begun where !model.elements[scope].children.isEmpty {
            guard let origin = pair.origins[scope] else { continue }
            lacking.formUnion(
                try after.locals(of: scope).subtracting(before.locals(of: origin)).filter { try !exists($0) }
            )
        }
        guard !lacking.isEmpty else { return }
        let (repeated, coming) = (after.repeated, after.results(of: after.ahead))
        let setAgain = after.results(of: repeated)
        for index in after.ahead.union(repeated).union(handlers(of: done.union(after.ahead))).sorted() {
            let missing = after.reads(of: index).intersection(lacking).filter { name in
                coming[name] == nil && (!repeated.contains(index) || setAgain[name] == nil)
            }
            let early = gaps.filter { $0.element == index && lacking.contains($0.name) }.map(\.name)
            guard let name = missing.union(early).min() else { continue }
            let id = model.elements[index].id
            lose(.variableMissing, id, "'\(id)' reads '\(name)', but the instance is past the step that sets it")
        }
    }

    /// The compensation handlers of these activities of the target, with all inside them.
    private func handlers(of activities: Set<Int>) -> [Int] {
        let model = target.model
        var found: [Int] = []
        for index in activities {
            for event in model.elements[index].boundaryEvents {
                guard case .compensation(let definition)? = model.elements[event].event else { continue }
                if let handler = definition.handlerID.flatMap({ model.index(of: $0) }) { found.append(handler) }
            }
            if let handler = target.compensationSubProcesses[index] { found.append(handler) }
        }
        var open = found
        while let index = open.popLast() {
            found += model.elements[index].children
            open += model.elements[index].children
        }
        return found
    }

    /// Whether a gap that the source does not have is due to the change. A worker may return anything, so a new or
    /// changed one is taken to provide the variable.
    ///
    /// - Parameter wasComing: whether a remaining step of the source sets the variable.
    func causes(_ gap: DataFlow.Gap, wasComing: Bool, exists: (String) throws -> Bool) throws -> Bool {
        let isProvided = gap.possibleWriters.contains {
            pair.origins[$0] == nil || difference.changed.contains(target.model.elements[$0].id)
        }
        guard !isProvided else { return false }
        if wasComing { return true }
        if gap.possibleWriters.isEmpty, target.namesInConditions(of: gap.element).contains(gap.name) { return true }
        // An expression reads it in place of a variable that the instance has.
        let names = target.namesInExpressions(of: gap.element)
        guard names.contains(gap.name), let origin = pair.origins[gap.element] else { return false }
        return try source.namesInExpressions(of: origin).subtracting(names).sorted().contains(where: exists)
    }
}

extension CompiledProcess {
    /// The variables that the conditions of an element's outgoing flows read.
    func namesInConditions(of index: Int) -> Set<String> {
        names(in: model.elements[index].outgoing.map { model.flows[$0].condition })
    }

    /// The same for its conditions, input mappings and script.
    fileprivate func namesInExpressions(of index: Int) -> Set<String> {
        let element = model.elements[index]
        return names(in: element.inputMappings.map(\.source) + [element.script?.expression])
            .union(namesInConditions(of: index))
    }

    /// Without the names in filters, which may be entries of the items.
    private func names(in expressions: [ModelExpression?]) -> Set<String> {
        var names: Set<String> = []
        for case .feel(let source)? in expressions {
            guard let parsed = try? expression(source) else { continue }
            names.formUnion(parsed.readNames.intersection(parsed.outerNames))
        }
        return names
    }
}
