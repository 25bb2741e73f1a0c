import Identifiers
import ProcessEngine
import Records
import StateStore
import Testing

/// Warnings about a bundle's own expressions.
@Suite struct StrictBundleTests {
    private static let orders = ["orders": #"[{"total": "250", "net": 1}, {"total": "20", "net": null, "note": "a"}]"#]

    private static func bundle(_ step: String, top: String = "strict: true") -> String {
        "\(top)\ninputs: {orders: list}\nsteps: [\(step)]"
    }

    @Test(arguments: [
        ("count(orders[total > 50])", "type-mismatch"), ("orders.totl", "unknown-name"),
        ("sum(orders.net)", "null-operand"), ("{orders: 1, n: orders}", "hidden-field"),
        ("number(orders[2].note)", "failed-expression"), ("orders.note", ""), ("orders[1].note", "unknown-name"),
        ("get or else(orders[1].note, 0)", ""),
    ])
    func `a strict run stops at a warning, unless a group around the step accepts it`(source: String, name: String)
        throws
    {
        try upgradedScenario(level: 5) { engine in
            let step = "{id: x, set: '=\(source)'}"
            var run = try engine.run(bundle: Self.bundle(step), Self.orders)
            if !name.isEmpty {
                let message = try engine.incident(run).message
                #expect(message.hasPrefix("WARNING: ") && message.contains("'accept: [\(name)]'"), "\(message)")
                #expect(message.contains(source))
                run = try engine.run(bundle: Self.bundle("{accept: [\(name)], steps: [\(step)]}"), Self.orders)
            }
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test func `an item of a loop and the result of a built-in job may lack a member`() throws {
        try upgradedScenario(level: 5) { engine in
            let steps = """
                {each: orders, steps: [{id: note, set: =item.note}]}, {id: got, http: 'https://a.example'},
                  {id: said, set: =got.warnings}
                """
            let run = try engine.run(bundle: Self.bundle(steps), Self.orders)
            let job = try engine.job("thalweg:http")
            try engine.complete(job.key, ["result": "{}"])
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test(arguments: [true, false])
    func `a runner of an earlier release gets no strict job`(isStrict: Bool) throws {
        try upgradedScenario(level: 5) { engine in
            let bundle = Self.bundle("http: 'https://a.example'", top: "strict: \(isStrict)")
            _ = try engine.run(bundle: bundle, Self.orders)

            let jobs = try engine.activate("thalweg:http", worker: "runner-old", withLease: true)
            #expect(jobs.isEmpty == isStrict)
        }
    }

    @Test func `another run goes on, and records the warning without a value`() throws {
        try upgradedScenario(level: 5) { engine in
            let steps = "{id: x, set: '=count(orders[total > 50])'}, job: last"
            _ = try engine.run(bundle: Self.bundle(steps, top: "strict: false"), Self.orders)

            let reasons = try engine.state.rows(FailedExpressionRecord.self).scan(limit: 5).map(\.reason)
            #expect(reasons.count == 1 && reasons[0].hasSuffix("[type-mismatch]") && !reasons[0].contains("250"))
            #expect(try engine.offered() == ["last"])
        }
    }
}
