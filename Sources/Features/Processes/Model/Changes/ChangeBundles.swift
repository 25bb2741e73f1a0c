import BPMNModel
import ChangeRules
import Records

/// What the ids and loops of compiled bundles need beyond the rules for any model.
extension CheckedChange {
    /// - Parameter undoable: the ids of completed steps that can be undone.
    mutating func checkBundleSteps(undoable: [String]) {
        guard source.model.isBundle, target.model.isBundle else { return }
        let mapped = Set(options.mappings.map(\.sourceID))
        for id in kept.map(\.elementID) + undoable where !mapped.contains(id) && id != source.model.id {
            guard let action = Self.action(ofUnnamed: id), target.model.index(of: id) != nil,
                Self.unnamed(action, in: source.model) != Self.unnamed(action, in: target.model)
            else { continue }
            let message = "The step '\(id)' has no id, and other '\(action)' steps without one were added or removed"
            violations.add(.activeNodeMissing, id, message)
        }
        for record in kept {
            guard let index = source.model.index(of: record.elementID), let place = pair.elements[index] else {
                continue
            }
            let (old, new) = (source.model.elements[index].loop, target.model.elements[place].loop)
            guard old?.inputElement != new?.inputElement || old?.output?.collection != new?.output?.collection else {
                continue
            }
            let message =
                "The loop '\(record.elementID)' is running, so it must keep its 'as', and its 'collect' or none"
            violations.add(.multiInstance, record.elementID, message)
        }
    }

    /// A retry tolerates another order of steps, but not within a `parallel` that has begun.
    mutating func checkBranches(_ before: Position, _ after: Position) {
        guard options.manner == .retry, after.openJoins != before.openJoins || after.overtaken != before.overtaken
        else { return }
        violations.add(.joinToken, source.model.id, "The branches of a running 'parallel' were changed")
    }

    /// Steps without an id are numbered in the order of the file, like `http-2`.
    private static func action(ofUnnamed id: String) -> Substring? {
        let step = id.prefix { $0 != "." }
        return step.lastIndex(of: "-").flatMap { Int(step[$0...].dropFirst()) == nil ? nil : step[..<$0] }
    }

    private static func unnamed(_ action: Substring, in model: ProcessModel) -> Int {
        let steps = model.elements.dropFirst().filter { Self.action(ofUnnamed: $0.id) == action }
        return Set(steps.map { $0.id.prefix { $0 != "." } }).count
    }
}

extension Position {
    /// For each join whose fork has been passed, the number of branches.
    fileprivate var openJoins: [String: Int] {
        let coming = ids(ahead)
        let joins = ahead.map { model.elements[$0] }.filter {
            $0.kind == .parallelGateway && $0.id.hasSuffix(".join") && !coming.contains($0.id.dropLast(4) + "fork")
        }
        return Dictionary(joins.map { ($0.id, $0.incoming.count) }) { first, _ in first }
    }

    /// The active elements that sequence flows from other active ones lead to.
    fileprivate var overtaken: Set<String> {
        var (open, reached) = (active.sorted(), Set<Int>())
        while let element = open.popLast().map({ model.elements[$0] }) {
            open += element.outgoing.map { model.flows[$0].target }.filter { reached.insert($0).inserted }
        }
        return ids(reached.intersection(active))
    }
}
