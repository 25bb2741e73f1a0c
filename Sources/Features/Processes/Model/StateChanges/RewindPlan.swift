import BPMNModel
import Records

/// The plan for rewinding to an element: everything that followed from its last run, within its scope.
struct RewindPlan {
    let instance: InstanceContext
    /// The element's index in the model, its last run, and the scope of that.
    let target: Int
    let start: ElementInstanceRecord
    let scope: ElementInstanceRecord
    let elements: ActiveElements
    /// The element instances that followed from `start`, including itself, whether they have ended or not.
    private(set) var undone: [ElementInstanceRecord] = []
    /// Tokens at joins that came from those.
    private(set) var withdrawn: [TakenFlowRecord] = []
    /// Tokens of other branches, which joins have used up and will need again.
    private(set) var restored: [TakenFlowRecord] = []
    /// Whether an earlier rewind has gone back further, so that the element is still to come.
    private(set) var isAhead = false

    private var model: ProcessModel { instance.process.model }

    /// - Throws: a rejection, unless the element has run in a scope that is still active.
    init(to elementID: String, in instance: InstanceContext, _ rewinds: Rewinds) throws {
        self.instance = instance
        target = try rewinds.placements.placeable(elementID, of: instance.process)
        try Self.check(target, in: instance.process.model)
        elements = try rewinds.placements.activeElements(of: instance.key)
        let history = try rewinds.placements.recentElements(of: instance.key)
        let isLoop = instance.element(target).loop != nil
        let last = try history.first { record in
            guard record.elementID.hasSameBytes(as: elementID) else { return false }
            guard !isLoop || record.kind == .multiInstanceBody else { return false }
            return try rewinds.reentry(record.key)?.isRepetition != true
        }
        guard let last else {
            throw Rejection(
                .invalidState,
                "Process instance \(instance.key) has not reached '\(elementID)' yet. To jump ahead, modify it"
            )
        }
        guard let scopeKey = last.scopeKey, let around = elements[scopeKey], around.letsInsideGoOn else {
            let parent = instance.element(instance.element(target).parent ?? 0).id
            throw Rejection(
                .invalidState,
                "'\(elementID)' is inside '\(parent)', which has ended or was interrupted. Choose '\(parent)' instead"
            )
        }
        (start, scope) = (last, around)
        try trace(history.filter { $0.key >= last.key && $0.scopeKey == scopeKey }, rewinds)
    }

    private static func check(_ target: Int, in model: ProcessModel) throws {
        let element = model.elements[target]
        if element.isForCompensation {
            throw Rejection(.invalidArgument, "'\(element.id)' is a compensation handler. Choose a node of the flow")
        }
        var next = element.parent
        while let around = next.map({ model.elements[$0] }) {
            guard !around.holdsInstances else {
                throw Rejection(
                    .invalidArgument,
                    "'\(element.id)' is inside the loop or ad-hoc sub-process '\(around.id)', where it can run "
                        + "several times. Choose '\(around.id)' instead"
                )
            }
            next = around.parent
        }
    }

    /// - Parameter later: the element instances in the scope from `start` on.
    private mutating func trace(_ later: [ElementInstanceRecord], _ rewinds: Rewinds) throws {
        let (model, process) = (self.model, instance.process)
        let visited = Set(later.compactMap { model.index(of: $0.elementID) })
        let before = process.upstream(of: target, on: model.elements[target].incoming.map { Int32($0) })
        // In a cycle everything follows from everything, so there only what has really run since counts.
        var following: Set<Int> = [target]
        var open = [target]
        while let element = open.popLast().map({ model.elements[$0] }) {
            for next in element.outgoing.map({ model.flows[$0].target }) + element.boundaryEvents
            where visited.contains(next) || !before.contains(next) {
                if following.insert(next).inserted { open.append(next) }
            }
        }
        undone = later.filter { model.index(of: $0.elementID).map { following.contains($0) } ?? false }
        let undoneKeys = Set(undone.map(\.key))
        let waiting = try rewinds.state.takenFlows(scope: scope.key)
        withdrawn = waiting.filter { $0.flow >= 0 && following.contains(model.flows[Int($0.flow)].source) }
        let kept = waiting.filter { !withdrawn.contains($0) }
        var remaining = Set(kept.map { Int($0.gateway) })
        for record in elements.records where record.scopeKey == scope.key && !undoneKeys.contains(record.key) {
            guard try rewinds.reentry(record.key)?.isRepetition != true else { continue }
            remaining.insert(try process.place(of: record.elementID))
        }
        isAhead = withdrawn.isEmpty && undone.allSatisfy(\.state.isFinal) && !remaining.isDisjoint(with: before)
        for join in following.intersection(visited).sorted()
        where join != target && model.elements[join].kind == .parallelGateway {
            for flow in model.elements[join].incoming where !following.contains(model.flows[flow].source) {
                guard !kept.contains(where: { $0.flow == Int32(flow) }),
                    remaining.isDisjoint(with: process.upstream(of: join, on: [Int32(flow)]))
                else { continue }
                restored.append(
                    TakenFlowRecord(
                        scopeKey: scope.key,
                        processInstanceKey: instance.key,
                        gateway: Int32(join),
                        flow: Int32(flow),
                        count: 1
                    )
                )
            }
        }
    }

    /// The active element instances that the rewind terminates, with all inside them.
    var interrupted: [ElementInstanceRecord] {
        let keys = Set(undone.map(\.key))
        return elements.records.filter { record in
            keys.contains(record.key) || elements.scopes(around: record).contains { keys.contains($0.key) }
        }
    }
}
