import BPMNModel

/// The current pass of an instance, in terms of one model.
struct Trace {
    let graph: FlowGraph
    var progress: [Int: History.Progress] = [:]
    var everCompleted: Set<Int> = []

    /// Elements that have started, lead to one that has, or are in a scope that has ended.
    var passed: Set<Int> = []

    private var model: ProcessModel { graph.model }

    mutating func findPassed() {
        for index in graph.order.reversed() {
            let element = model.elements[index]
            let scope = element.parent.flatMap { progress[$0] }
            if progress[index] != nil || scope != nil && scope != .active || element.outgoing.contains(where: isBehind)
            {
                passed.insert(index)
            }
        }
    }

    func isBehind(_ flow: Int) -> Bool { !graph.backFlows.contains(flow) && passed.contains(model.flows[flow].target) }

    private func isDone(_ element: Int) -> Bool { progress[element] != nil && everCompleted.contains(element) }

    /// Whether completed elements lead to this one, through nothing but gateways.
    func explains(_ index: Int) -> Bool {
        var routes: [Int] = [index]
        var known: Set<Int> = [index]
        var next = 0
        while next < routes.count {
            for flow in model.elements[routes[next]].incoming {
                let source = model.flows[flow].source
                if !isDone(source), model.elements[source].onlyRoutes, known.insert(source).inserted {
                    routes.append(source)
                }
            }
            next += 1
        }
        var reached: Set<Int> = []
        while true {
            let count = reached.count
            for route in routes.reversed() where !reached.contains(route) {
                let element = model.elements[route]
                let arrivals = element.incoming.map { model.flows[$0].source }
                    .count { isDone($0) || reached.contains($0) }
                let needed = element.kind == .parallelGateway ? element.incoming.count : min(1, element.incoming.count)
                if arrivals >= needed { reached.insert(route) }
            }
            if reached.contains(index) || reached.count == count { return reached.contains(index) }
        }
    }

    /// The work between an element and the completed ones before it, nearest first.
    func unfinished(before index: Int) -> [Int] {
        var (found, known, next) = ([index], Set([index]), 0)
        while next < found.count {
            if next == 0 || progress[found[next]] == nil {
                for flow in model.elements[found[next]].incoming {
                    let source = model.flows[flow].source
                    if !isDone(source), known.insert(source).inserted { found.append(source) }
                }
            }
            next += 1
        }
        return found.dropFirst().filter { !model.elements[$0].onlyRoutes }
    }
}
