import BPMNModel

/// What an instance has done with the elements of its model.
package struct History {
    package enum Progress: Sendable {
        case active, completed, terminated
    }

    private var latest: [Int: (time: Int64, progress: Progress)] = [:]
    private(set) var active: Set<Int> = []
    private(set) var everCompleted: Set<Int> = []

    package init() {}

    /// - Parameter time: any number that grows with the start of element instances.
    package mutating func note(_ element: Int, _ progress: Progress, time: Int64) {
        if progress == .active { active.insert(element) }
        if progress == .completed { everCompleted.insert(element) }
        if time > latest[element]?.time ?? .min { latest[element] = (time, progress) }
    }

    /// What has started in the current pass. A loop or a rewind outdates all that follows the element it returns to.
    func currentPass(in graph: FlowGraph) -> [Int: Progress] {
        var newestBefore = Array(repeating: Int64.min, count: graph.model.elements.count)
        var pass: [Int: Progress] = [:]
        for element in graph.order {
            var newest = newestBefore[element]
            if let run = latest[element] {
                if run.time > newest { pass[element] = run.progress }
                newest = max(newest, run.time)
            }
            if active.contains(element) { pass[element] = .active }
            for next in graph.successors(of: element) { newestBefore[next] = max(newestBefore[next], newest) }
        }
        return pass
    }

    /// The incoming flow whose source started last.
    func entry(of element: Int, in model: ProcessModel) -> Int? {
        model.elements[element].incoming.max {
            latest[model.flows[$0].source]?.time ?? .min < latest[model.flows[$1].source]?.time ?? .min
        }
    }
}
