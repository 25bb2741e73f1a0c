import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// The rules for values in a bundle's own expressions.
@Suite struct StrictBundleTests {
    private static let orders = [
        "orders": #"[{"total": "250", "net": 1, "tax": 2, "paid": "30"}, {"total": "20", "net": null, "note": "a"}]"#,
        "year": #""2027""#,
    ]

    private static func bundle(_ step: String, top: String = "") -> String {
        "\(top)\ninputs: {orders: list, year: string}\nsteps: [\(step)]"
    }

    @Test(arguments: [
        ("count(orders[total > 50])", "type-mismatch"), ("orders.totl", "unknown-name:orders.totl"),
        ("{o: orders[2], r: orders[1].tax * o.net}.r", "null-operand:o.net"),
        ("{orders: 1, n: orders}", "hidden-field:orders"),
        ("number(orders[2].note)", "failed-expression"), ("orders[1].total < orders[1].paid", "type-mismatch"),
        ("orders[1].totalNet", "unknown-name:orders.totalNet"), ("count(orders[tax > limit])", "unknown-name:limit"),
        ("for o in (for i in 1..20 return orders[1]) return o.gift", "unknown-name:o.gift"),
        ("for i in 1..20 return orders[1].gift", ""), ("orders.note", ""), ("orders[1].note", ""),
        ("sum(orders.net)", ""), ("orders[1].express = true", ""), ("get or else(orders[1].totalNet, 0)", ""),
        ("year + orders[2].total", ""),
    ])
    func `a run stops at a doubt, unless the step, a group or the bundle accepts it`(source: String, name: String)
        throws
    {
        try scenario { engine in
            let step = "{id: x, set: '=\(source)'}"
            let run = try engine.run(bundle: Self.bundle(step), Self.orders)
            guard !name.isEmpty else { return #expect(try engine.instanceState(run) == .completed) }
            let message = try engine.incident(run).message
            #expect(message.hasPrefix("WARNING: ") && message.contains("'accept: [\(name)]'"), "\(message)")
            #expect(message.contains(source) && !message.contains("250"))

            let kind = name.prefix { $0 != ":" }
            let accepting = [
                Self.bundle("{accept: [\(kind)], steps: [\(step)]}"), Self.bundle(step, top: "accept: [\(name)]"),
                Self.bundle(step, top: "strict: false"),
            ]
            for bundle in accepting {
                #expect(try engine.instanceState(engine.run(bundle: bundle, Self.orders)) == .completed, "\(bundle)")
            }
            #expect(try engine.state.rows(FailedExpressionRecord.self).scan(limit: 5).isEmpty)
            let other = try engine.run(bundle: Self.bundle(step, top: "accept: [\(kind):other]"), Self.orders)
            #expect(try engine.incident(other).message == message)
        }
    }

    @Test func `a member that another step reads is not taken for the meant one`() throws {
        try scenario { engine in
            let steps = "{id: a, set: '=orders[1].total'}, {each: orders, steps: [{id: b, set: =item.totalNet}]}"
            let run = try engine.run(bundle: Self.bundle(steps), Self.orders)
            #expect(try engine.instanceState(run) == .completed)
        }
    }
}
