import Basics
import DMN
import FEEL
import JSON
import ProcessKit

/// A price table with the hit policy UNIQUE: with its index, without it, and in ZEN Engine. All must give equal prices.
struct DecisionMeasurement {
    /// How often the indexed table evaluates all cases in a round. The slower ones evaluate them once.
    let passes: Int
    let python: String

    private static let inputs = [
        ("region", "string"), ("tier", "string"), ("amount", "number"), ("express", "boolean"), ("weight", "number"),
    ]

    /// Five tests and a price each, in a notation that both engines read.
    private static let rules: [[String]] = (0..<1_000).map { rule in
        let band = rule / 2 % 10 * 100
        return [
            "\"region \(rule / 100)\"", "\"tier \(rule / 20 % 5)\"", "[\(band)..\(band + 100))", "\(rule % 2 == 0)",
            "< \(1_000 + rule)", "\(rule + 1)",
        ]
    }

    /// Values for the inputs. Each case matches one rule.
    private static let cases: [[JSONValue]] = {
        var random = SplitMix64(seed: 1)
        return (0..<2_000).map { _ in
            [
                .string("region \(random.next(below: 10 as Int))"), .string("tier \(random.next(below: 5 as Int))"),
                .int(Int64(random.next(below: 1_000 as Int))), .bool(random.chance(50)),
                .int(Int64(random.next(below: 1_000 as Int))),
            ]
        }
    }()

    /// Prints the sum of the prices, and the processor seconds beyond what the binding takes for a one-rule table.
    private static let peer = """
        import json, sys, time, zen
        names, rules, cases = json.load(open(sys.argv[1]))
        def run(rules):
            table = {"hitPolicy": "first", "inputs": [{"id": n, "name": n, "field": n} for n in names],
                     "outputs": [{"id": "price", "name": "price", "field": "price"}],
                     "rules": [dict(zip(names + ["price"], rule), _id=str(i)) for i, rule in enumerate(rules)]}
            nodes = [{"id": "in", "name": "in", "type": "inputNode"},
                     {"id": "out", "name": "out", "type": "outputNode"},
                     {"id": "table", "name": "table", "type": "decisionTableNode", "content": table}]
            edges = [{"id": a, "sourceId": a, "targetId": b} for a, b in [("in", "table"), ("table", "out")]]
            decision = zen.ZenEngine().create_decision(json.dumps({"nodes": nodes, "edges": edges}))
            contexts = [dict(zip(names, case)) for case in cases]
            decision.evaluate(contexts[0])
            start = time.process_time()
            total = sum(decision.evaluate(context)["result"].get("price", 0) for context in contexts)
            return total, time.process_time() - start
        total, seconds = run(rules)
        print(int(total), seconds - run(rules[:1])[1])
        """

    func run(_ folder: TemporaryFolder, _ report: inout Report) throws {
        let start = processorNanoseconds()
        let indexed = try DecisionModel.parse(Self.file)
        let parsing = processorNanoseconds() - start
        let scanned = try DecisionModel.parse(Self.file, indexed: false)
        let hasPeer = (try? CommandResult.require([self.python, "-c", "import zen; zen.ZenEngine"])) != nil
        var (own, scans, peers) = ([Double](), [Double](), [Double]())
        for _ in 0..<3 {
            try Interruption.check()
            let runs = [Self.measure(indexed, passes: self.passes), Self.measure(scanned, passes: 1)]
            let peer = hasPeer ? try self.measurePeer(folder) : nil
            guard runs[0].total > 0, runs[1].total == runs[0].total, peer?.total ?? runs[0].total == runs[0].total
            else {
                throw BenchError("The sums of the prices differ: \(runs.map(\.total)), \(peer?.total ?? 0)")
            }
            own.append(runs[0].rate)
            scans.append(runs[0].rate / runs[1].rate)
            if let peer { peers.append(runs[0].rate / peer.rate) }
        }
        let title = "Evaluations of a table of 1,000 rules and five inputs, one core"
        var rate = Measurement(id: "decisions.table", title: title, medianOf: own, unit: .perSecond)
        rate.aim = Aim(direction: .atLeast, limit: 50_000)
        rate.add("parsing and indexing", Double(parsing) / 1e6, .milliseconds)
        report.add(rate)
        report.add(
            Measurement(
                id: "decisions.scan",
                title: "The same, against testing every rule",
                medianOf: scans,
                unit: .times
            )
        )
        guard hasPeer else {
            return report.omit("decisions.zen", "ZEN Engine is not installed; install the Python package zen-engine")
        }
        report.add(
            Measurement(id: "decisions.zen", title: "The same, against ZEN Engine", medianOf: peers, unit: .times)
        )
    }

    /// - Returns: the sum of the prices of all cases, and the evaluations per second of processor time.
    private static func measure(_ model: DecisionModel, passes: Int) -> (total: Int64, rate: Double) {
        let scopes = self.cases.map { values in
            FEELContext(zip(self.inputs, values).map { ($0.0, self.feel($1)) })
        }
        let environment = FEELEnvironment()
        var total: Int64 = 0
        let start = processorNanoseconds()
        for _ in 0..<passes {
            for scope in scopes {
                let output = model.evaluate("price", variables: scope, environment: environment, trace: false).output
                if case .number(let price) = output { total += price.int64 ?? 0 }
            }
        }
        return (total / Int64(passes), Double(passes * scopes.count) / (processorNanoseconds() - start).seconds)
    }

    private func measurePeer(_ folder: TemporaryFolder) throws -> (total: Int64, rate: Double) {
        let path = folder.newPath("table")
        let content: [[JSONValue]] = [
            Self.inputs.map { .string($0.0) }, Self.rules.map { .array($0.map(JSONValue.string)) },
            Self.cases.map(JSONValue.array),
        ]
        try Files.write(JSONValue.array(content.map(JSONValue.array)).serialized(), to: path)
        let output = try CommandResult.require([self.python, "-c", Self.peer, path], seconds: 600).output
        let words = output.split(whereSeparator: \.isWhitespace)
        guard words.count == 2, let total = Int64(words[0]), let seconds = Double(words[1]), seconds > 0 else {
            throw BenchError("The comparison with ZEN Engine printed '\(output)' instead of a sum and a time")
        }
        return (total, Double(Self.cases.count) / seconds)
    }

    private static func feel(_ value: JSONValue) -> FEELValue {
        if let number = value.int64Value { return .number(Decimal(number)) }
        return value.stringValue.map(FEELValue.string) ?? .boolean(value.boolValue == true)
    }

    private static var file: DMNFile {
        var xml = #"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="prices">"#
        xml += #"<decision id="price"><decisionTable>"#
        for (name, type) in self.inputs {
            xml += #"<input><inputExpression typeRef="\#(type)"><text>\#(name)</text></inputExpression></input>"#
        }
        xml += #"<output name="price" typeRef="number"/>"#
        for rule in self.rules {
            xml += "<rule>" + rule.dropLast().map { "<inputEntry><text><![CDATA[\($0)]]></text></inputEntry>" }.joined()
            xml += "<outputEntry><text>\(rule[5])</text></outputEntry></rule>"
        }
        return DMNFile(name: "prices.dmn", bytes: Array((xml + "</decisionTable></decision></definitions>").utf8))
    }
}
