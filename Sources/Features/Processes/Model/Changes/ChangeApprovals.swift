import BPMNModel
import ChangeRules
import FEEL
import Records

/// Looks for approvals that a change would skip, and for people whom it would no longer exclude from one.
struct ApprovalCheck: EnginePart, UsesExpressions {
    let core: Core<Self>

    func check(_ change: inout CheckedChange, _ compliance: Compliance, _ before: Position, _ after: Position) throws {
        let (source, target) = (change.source.model, change.target.model)
        guard (source.elements + target.elements).contains(where: { $0.kind == .userTask }) else { return }
        let remaining = after.ahead.union(after.repeated)
        for index in before.ahead.sorted() where source.elements[index].kind == .userTask {
            guard compliance.progress(of: index) == nil, let place = change.pair.elements[index],
                target.elements[place].kind == .userTask, !after.ahead.contains(place)
            else { continue }
            let id = target.elements[place].id
            change.lose(.order, id, "'\(id)' is still to come, but the instance would be past it in the new model")
        }
        try checkDecisions(&change, compliance, after)
        let tasks = try state.answeredUserTasks(of: change.instance.key)
        for id in tasks.map(\.elementID) {
            if let problem = change.plan.renaming(ofCompleted: id) { change.lose(.exclusion, id, problem) }
        }
        let completed = Set(tasks.map(\.elementID))
        for index in before.ahead.union(before.repeated).sorted() {
            change.checkExclusion(at: index, remaining: remaining, completed: completed)
        }
    }

    /// Follows the flows that the instance would have taken in the target, to find approvals behind conditions.
    private func checkDecisions(_ change: inout CheckedChange, _ compliance: Compliance, _ after: Position) throws {
        let (pair, model) = (change.pair, change.target.model)
        func progress(_ place: Int) -> History.Progress? { pair.origins[place].flatMap(compliance.progress) }
        func isPassed(_ place: Int) -> Bool {
            progress(place) == nil && (compliance.hasPassed(place) || !after.ahead.contains(place))
        }
        guard model.elements.indices.contains(where: { model.elements[$0].kind == .userTask && isPassed($0) }) else {
            return
        }
        var open = model.elements.indices.filter { progress($0) == .completed }.map { Way(element: $0) }
        var seen: Set<Way> = []
        while let way = open.popLast() {
            guard seen.insert(way).inserted else { continue }
            let element = model.elements[way.element]
            if progress(way.element) == nil {
                if element.kind == .userTask, pair.origins[way.element] == nil || way.isNew && way.isCertain {
                    let verb = way.isCertain ? "asks for" : "may ask for"
                    let message = "The instance is already past '\(element.id)', which the new model \(verb)"
                    change.lose(.pastInsert, element.id, message)
                }
                let start = model.noneStartEvent(of: way.element)
                if let start, progress(start) == nil { open.append(way.leading(to: start)) }
            }
            guard element.kind != .eventBasedGateway,
                element.outgoing.contains(where: { isPassed(model.flows[$0].target) })
            else { continue }
            open += try ways(from: way, in: change, compliance).filter { isPassed($0.element) }
        }
    }

    /// The ways out of an element of the target, by the current variables.
    private func ways(from way: Way, in change: CheckedChange, _ compliance: Compliance) throws -> [Way] {
        let (source, model) = (change.source.model, change.target.model)
        let element = model.elements[way.element]
        var way = way
        var flows = element.outgoing
        guard flows.contains(where: { model.flows[$0].condition != nil }) else {
            return flows.map { way.leading(to: model.flows[$0].target) }
        }
        let origin = change.pair.origins[way.element]
        let former = origin.map { source.elements[$0].outgoing.map { source.flows[$0] } } ?? []
        if Set(former.map(\.condition)) != Set(flows.map { model.flows[$0].condition }) {
            way.isNew = true
        } else if origin.flatMap(compliance.progress) != nil {
            // The decision stands, although the variables may have changed since.
            let taken = former.filter { compliance.progress(of: $0.target) != nil }.map(\.condition)
            flows = flows.filter { taken.contains(model.flows[$0].condition) }
            if flows.count == 1 { return [way.leading(to: model.flows[flows[0]].target)] }
        }
        var ways: [Way] = []
        for flow in flows where flow != element.defaultFlow {
            let holds = try holds(model.flows[flow], in: change)
            guard holds != false else { continue }
            way.isCertain = way.isCertain && holds == true
            ways.append(way.leading(to: model.flows[flow].target))
            if holds == true, element.kind == .exclusiveGateway { break }
        }
        if let flow = element.defaultFlow, flows.contains(flow), ways.isEmpty || !way.isCertain {
            ways.append(way.leading(to: model.flows[flow].target))
        }
        return ways
    }

    /// - Returns: nil if the variables do not tell.
    private func holds(_ flow: SequenceFlow, in change: CheckedChange) throws -> Bool? {
        guard let condition = flow.condition else { return true }
        let scopes = change.target.model.scopes(around: flow.source)
        let around = change.kept.last { $0.kind.isFlowScope && change.counterpart(of: $0).map(scopes.contains) == true }
        guard let around else { return nil }
        let instance = InstanceContext(record: change.instance.record, process: change.target)
        let place = ActiveElement(record: around, index: flow.source, instance: instance, isNew: false)
        do {
            let value = try expressions.evaluate(condition, in: place, chain: try scopeChain(around))
            if case .boolean(let holds) = value { return holds } else { return nil }
        } catch is StepFailure {
            return nil
        }
    }
}

/// How a token would have come to an element.
private struct Way: Hashable {
    var element: Int
    /// Whether a condition on it is new.
    var isNew = false
    var isCertain = true

    func leading(to element: Int) -> Way { Way(element: element, isNew: isNew, isCertain: isCertain) }
}

extension CheckedChange {
    /// A task that is still to come must exclude at least the same people. A new task can take its place.
    fileprivate mutating func checkExclusion(at index: Int, remaining: Set<Int>, completed: Set<String>) {
        let old = source.model.elements[index]
        guard let rule = old[extension: "exclude"] else { return }
        let elements = target.model.elements
        let place = pair.elements[index].flatMap { elements[$0].kind == .userTask ? $0 : nil }
        let heirs = place.map { [$0] } ?? remaining.filter { pair.origins[$0] == nil && elements[$0].kind == .userTask }
        let lost = heirs.sorted().map { admitted(by: elements[$0], despite: rule, completed: completed) }
        guard !lost.contains(nil) else { return }
        guard place != nil, let party = lost[0] else {
            return lose(.exclusion, old.id, "'\(old.id)' excludes people, and no such task takes its place")
        }
        lose(.exclusion, old.id, "'\(old.id)' would no longer exclude \(party)")
    }

    /// Somebody whom the rule excludes, and a task of the target does not.
    private func admitted(by task: Element, despite rule: ExtensionElement, completed: Set<String>) -> String? {
        let new = task[extension: "exclude"]
        if rule["requester"] == "true", new?["requester"] != "true" { return "the requester" }
        let approvers = new?.names("approvers") ?? []
        for id in approvers.contains("*") ? [] : rule.names("approvers") {
            guard id != "*" else { return "all other approvers" }
            let mapped = plan.counterpart(of: id).flatMap { $0.kind == .userTask ? $0.id : nil }
            // Nobody will complete a task that is gone.
            guard mapped.map({ !approvers.contains($0) }) ?? completed.contains(id) else { continue }
            return "the approver of '\(id)'" + (mapped == nil ? ". If that task has a new id, map it" : "")
        }
        return nil
    }
}
