import BPMNModel

/// Where a compiled bundle has its `finally`, `undo` and `race`. Deployed bundles are not compiled again, so they are
/// recognised by the shapes and ids that every release has given them.
struct CleanupPlan {
    /// For each sub-process that a `finally` follows: the boundary event that leads there after an error.
    private(set) var catchers: [Int: Int] = [:]
    /// Those boundary events, the gateways behind them, and the `finally` sub-processes.
    private(set) var waysToFinally: Set<Int> = []
    /// The `finally` sub-processes and the `undo` handlers.
    private(set) var cleanups: Set<Int> = []
    /// For each race: the gateway at which its arms meet.
    private(set) var finishLines: [Int: Int] = [:]

    /// Nil for a model that was drawn.
    init?(_ model: ProcessModel) {
        guard model.isBundle else { return nil }
        for (index, element) in model.elements.enumerated() {
            if element.isForCompensation { cleanups.insert(index) }
            if element.event == .terminate, let race = element.parent, let flow = element.incoming.first {
                finishLines[race] = model.flows[flow].source
            }
            guard let host = element.attachedTo, element.id == "_caught" || element.id.hasSuffix(".caught"),
                let gateway = model.successors(of: index).first, let finally = model.successors(of: gateway).first
            else { continue }
            catchers[host] = index
            waysToFinally.formUnion([index, gateway, finally])
            cleanups.insert(finally)
        }
    }

    /// Whether no work follows an element in its scope, other than a `finally`.
    func isLastWork(_ index: Int, in model: ProcessModel) -> Bool {
        var (open, seen) = (model.successors(of: index), Set<Int>())
        while let next = open.popLast() {
            guard seen.insert(next).inserted else { continue }
            let element = model.elements[next]
            switch element.kind {
            case .exclusiveGateway, .parallelGateway, .scriptTask: open += model.successors(of: next)
            case .endEvent where element.event == nil || element.event == .terminate: break
            case .subProcess where cleanups.contains(next):
                // The gateway behind it rethrows an error, or else takes its default flow.
                let flows = model.successors(of: next).compactMap { model.elements[$0].defaultFlow }
                open += flows.map { model.flows[$0].target }
            default: return false
            }
        }
        return true
    }
}

extension ProcessModel {
    fileprivate func successors(of index: Int) -> [Int] { elements[index].outgoing.map { flows[$0].target } }
}

extension ActiveElement {
    /// Whether it is a bundle's `finally` or `undo`.
    var isCleanup: Bool { instance.process.cleanupPlan?.cleanups.contains(index) == true && !isLoopInstance }

    /// Whether it is a bundle's step with an `undo`.
    var hasUndo: Bool {
        instance.process.cleanupPlan != nil && instance.process.hasCompensationEvent(index) && !isLoopInstance
    }

    /// Whether it is a race whose losers are being ended.
    var isWonRace: Bool { record.state == .completing && instance.process.cleanupPlan?.finishLines[index] != nil }
}
