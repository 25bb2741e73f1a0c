/// Scenarios with a light load for a cluster in production. They are part of the program, so they need no file.
enum BuiltInScenarios {
    private static let all: [(name: String, hypothesis: String, rest: String)] = [
        ("transfer", "Leadership moves to another node", "faults: [{fault: transfer, after: 3s}]"),
        (
            "kill-leader", "When the leader crashes, another node takes over, an alarm is sent",
            "faults: [{fault: kill, after: 3s, lasting: 10s}]"
        ),
        (
            "silence-leader", "When the leader falls silent, another node takes over, an alarm is sent",
            "faults: [{fault: pause, after: 3s, lasting: 10s}]"
        ),
        ("rolling-restart", "All nodes restart in turn", "faults: [{fault: rolling-restart, after: 3s}]"),
        (
            "switch-over", "The standby site takes over",
            """
            nodes: 6
            sites: [{name: main, nodes: 3}, {name: standby, nodes: 3, standby: true}]
            faults: [{fault: switch-over, after: 3s, lasting: 10s}]
            """
        ),
    ]

    static var names: [String] { self.all.map(\.name) }

    static func text(_ name: String) -> String? {
        self.all.first { $0.name == name }.map { scenario in
            """
            name: \(name)
            hypothesis: \(scenario.hypothesis), and nothing is lost or done twice.
            stop: Ctrl-C. Every fault also ends by itself.
            duration: 20s
            load:
              instancesPerSecond: {timer: 2, message: 2, parallel: 2, retries: 2}
              clients: 3
              registers: 1
              registerClientsPerNode: 1
              registerPause: 100ms
            \(scenario.rest)
            expectations: {recovery: {max: 10s}}
            short: {duration: 5s, lasting: 2s}
            """
        }
    }
}
