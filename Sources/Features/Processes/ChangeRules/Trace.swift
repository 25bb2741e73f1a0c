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

    /// The elements whose flows enter this one, except from the end of a loop: that ran after it, not before.
    private func predecessors(of index: Int) -> [Int] {
        model.elements[index].incoming.filter { !graph.backFlows.contains($0) }.map { model.flows[$0].source }
    }

    /// Whether completed elements lead to this one, through nothing but gateways.
    func explains(_ index: Int) -> Bool {
        var routes: [Int] = [index]
        var known: Set<Int> = [index]
        var next = 0
        while next < routes.count {
            for source in predecessors(of: routes[next]) {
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
                let sources = predecessors(of: route)
                let arrivals = sources.count { isDone($0) || reached.contains($0) }
                let needed = model.elements[route].kind == .parallelGateway ? sources.count : min(1, sources.count)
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
                for source in predecessors(of: found[next]) {
                    if !isDone(source), known.insert(source).inserted { found.append(source) }
                }
            }
            next += 1
        }
        return found.dropFirst().filter { !model.elements[$0].onlyRoutes }
    }
}
