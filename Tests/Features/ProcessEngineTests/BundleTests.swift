import Basics
import ProcessEngine
import StateStore
import Testing

/// Bundles on their good days.
@Suite struct BundleTests {
    @Test func `a worker gets what is handed over, and later steps get what it answers`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    inputs: {a: integer, b: integer}
                    steps:
                      - {id: test, job: swap, with: {a: =b, b: =a}}
                      - {job: tell, with: {text: 'sum: ${{ test.x + test.y }}!'}}
                      - {id: both, set: [=test.x, 1e3, 007, no, "q\\"\\\\\\n", ~]}
                    outputs: {x: 5, y: =test.x, test: 1, z: =test.y}
                    """,
                ["a": "1", "b": "2"]
            )

            let swap = try engine.answer("swap", ["x": "3", "y": "4"])
            #expect(swap["a"] == "2" && swap["b"] == "1")
            #expect(try engine.answer("tell", ["noise": "1"]) == ["text": #""sum: 7!""#])

            #expect(try engine.instanceState(run) == .completed)
            let variables = try engine.variables(of: run)
            #expect(variables.keys.sorted() == ["a", "b", "both", "outputs", "test"])
            #expect(variables["both"] == #"[3,1000,"007","no","q\"\\\n",null]"#)
            #expect(variables["outputs"] == #"{"x":5,"y":3,"test":1,"z":4}"#)
        }
    }

    @Test func `a built-in job has its arguments in one variable, and its time-out in a header`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    defaults: {timeout: 1m1.5s}
                    steps:
                      - {id: lines, shell: [wc, -l, =string(1 + 1)], runner: big}
                      - http: https://shop.example/${{ lines.output }}
                    """
            )

            let job = try engine.job("thalweg:shell@big")
            #expect(job.texts == ["with": #"{"command":["wc","-l","2"]}"#])
            #expect(String(decoding: job.customHeaders, as: UTF8.self) == #"{"label":"big","timeout":"PT61.500S"}"#)
            try engine.complete(job.key, ["result": #"{"output":7}"#])
            #expect(
                try engine.answer("thalweg:http", ["result": "1"]) == ["with": #"{"url":"https://shop.example/7"}"#]
            )

            #expect(try engine.variables(of: run) == ["lines": #"{"output":7}"#])
        }
    }

    @Test func `a text with a hole in it stops the run until the value is there`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    inputs: {folder: {required: false}}
                    steps: [{job: wipe, with: {path: '/data/${{ folder }}'}}]
                    """
            )
            let incident = try engine.incident(run)
            #expect(incident.message.contains("folder has no value"))

            try engine.send(.setVariables(scope: run, variables: engine.document(["folder": "7"]), isLocal: true))
            try engine.resolve(incident.key)

            #expect(try engine.answer("wipe") == ["path": #""/data/7""#])
        }
    }

    private static let typed = """
        name: typed
        inputs:
          text: string
          whole: {type: integer, default: 2}
          twice: {type: number, default: =whole * 2}
          day: {type: date, default: =today()}
          at: {type: datetime, required: false}
          span: {type: duration, default: PT1S}
          flag: {type: boolean, default: false}
          rows: {type: list, default: []}
          more: {type: object, default: {}}
          size: {values: [S, M], default: S}
        steps: [job: work]
        """

    @Test func `inputs get their defaults when a run starts`() throws {
        try scenario { engine in
            try engine.deploy(bundle: Self.typed)

            let run = try engine.start("typed", ["text": #""a""#, "day": "null", "at": #""2027-01-31T12:00:00Z""#])

            let variables = try engine.variables(of: run)
            #expect(variables["twice"] == "4" && variables["day"] == #""2027-01-15""# && variables["rows"] == "[]")
        }
    }

    @Test func `a start with wrong inputs is refused, with a line for each`() throws {
        try scenario { engine in
            try engine.deploy(bundle: Self.typed)
            let wrong = [
                "whole": "1.5", "twice": #""4""#, "day": #""2027-02-30""#, "at": "7", "span": #""soon""#, "flag": "0",
                "rows": "{}", "more": "[]", "size": #""XL""#,
            ]

            let command = Command.CreateInstance(
                definition: .processID("typed", version: nil),
                variables: engine.document(wrong)
            )
            let lines = try engine.refusal(of: .createInstance(command)).reason.split(separator: "\n")

            #expect(lines.count == 10)
            #expect(lines.first == "The input 'text' of 'typed' must be a text, but is missing")
            #expect(lines.last == #"The input 'size' of 'typed' must be one of 'S', 'M', but is "XL""#)
        }
    }

    @Test(arguments: [("5", ["big", "also"]), ("1", ["small"])])
    func `a condition chooses the step or what is done instead`(size: String, done: [String]) throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    inputs: {size: integer}
                    steps:
                      - {job: big, if: size > 3, else: [job: small]}
                      - {job: also, if: =size > 3 // the same}
                    """,
                ["size": size]
            )

            for type in done { try engine.work(type) }

            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test func `parallel waits for all its steps, and race for the first`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - parallel: [job: a, steps: [job: b, job: c]]
                      - race: [job: slow, job: fast]
                      - job: last
                    """
            )

            #expect(try engine.offered() == ["a", "b"])
            for type in ["b", "c"] { try engine.work(type) }
            #expect(try engine.offered() == ["a"])
            for type in ["a", "fast"] { try engine.work(type) }
            #expect(try engine.offered() == ["last"])
            try engine.work("last")
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test func `a run waits for a time and for a message`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    inputs: {pause: {type: duration, default: PT2M}}
                    steps:
                      - wait: 1m
                      - wait: =pause
                      - wait: {until: '2027-01-15T09:00:00Z'}
                      - {id: paid, wait: {message: paid, correlationKey: 7}, timeout: 1d}
                    """
            )

            #expect(try (1...3).map { _ in try engine.awaitNext() } == [60_000, 120_000, 57 * 60_000])
            try engine.publish("paid", key: "7", ["amount": "12"])

            #expect(try engine.instanceState(run) == .completed)
            #expect(try engine.variable("paid", in: run) == #"{"amount":12}"#)
        }
    }

    @Test(arguments: [("true", "ship"), ("false", "regret"), (#""yes""#, nil)])
    func `only a clear yes is an approval`(answer: String, next: String?) throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - {id: review, approval: {groups: [sales], users: ada}}
                      - job: ship
                    onError: {codes: [REJECTED], steps: [{job: regret, with: {why: =error.message}}]}
                    """
            )
            let task = try engine.userTask(run)
            #expect(task.attributes.candidateGroups == ["sales"] && task.attributes.candidateUsers == ["ada"])

            let variables = engine.document(["approved": answer, "comment": #""too dear""#])
            try engine.send(.completeUserTask(task.key, variables: variables, action: nil))

            #expect(try engine.offered() == next.map { [$0] } ?? [])
            #expect(try engine.incidents(run).count == (next == nil ? 1 : 0))
            if next == "regret" { #expect(try engine.answer("regret") == ["why": #""too dear""#]) }
        }
    }

    @Test func `a called bundle gets its inputs checked, and gives its outputs`() throws {
        try scenario { engine in
            try engine.deploy(bundle: "{name: double, inputs: {n: number}, steps: [job: think], outputs: {n: =n * 2}}")
            let run = try engine.run(
                bundle: """
                    steps:
                      - {id: first, call: double, with: {n: 4}}
                      - {call: double, with: {n: =string(first.n)}}
                    """
            )

            try engine.work("think")

            #expect(try engine.variables(of: run) == ["first": #"{"n":8}"#])
            #expect(try engine.incident(run).message == #"The input 'n' of 'double' must be a number, but is "8""#)
        }
    }

    @Test func `runs go on with the version that they began with, and can be migrated`() throws {
        try scenario { engine in
            let old = "steps: [{id: a, job: a, retry: 2}, {id: b, job: old}]"
            let (stays, moves) = (try engine.run(bundle: old), try engine.run(bundle: old))

            let text = "name: test\nsteps: [{id: first, job: first}, {id: a, job: a}, {id: b, job: new}]"
            let new = try #require(try engine.deploy(bundle: text).processes.first)
            try engine.send(.migrateInstance(moves, to: new.definitionKey, [.init("a", to: "a")]))
            _ = try engine.start("test")
            for job in try engine.activate("a") { try engine.complete(job.key) }

            #expect(new.version == 2)
            #expect(try engine.offered() == ["first", "old", "new"])
            #expect(try engine.job("old").processInstanceKey == stays)
        }
    }

    // MARK: Loops

    private static let rows = """
        inputs: {rows: list, factor: {default: 10}}
        steps:
          - id: prices
            each: rows
            as: row
            concurrency: 3
            steps:
              - {id: priced, job: price, with: {row: =row}}
              - {id: gross, set: =priced.net * factor + loopCounter}
            collect: gross
        """

    @Test func `each item has its own results, and no more are worked on than allowed`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: Self.rows, ["rows": "[1,2,3,4,5,6,7]"])
            var held: [Answer.ActivatedJob] = []

            // The newest first, so that the first two hold their places to the end.
            for expected in [3, 3, 3, 3, 3, 2, 1] {
                held += try engine.activate("price")
                try #require(held.count == expected)
                let job = held.removeLast()
                try engine.complete(job.key, ["net": job.texts["row"] ?? ""])
            }

            #expect(try engine.instanceState(run) == .completed)
            #expect(try engine.variable("prices", in: run) == "[11,22,33,44,55,66,77]")
            #expect(try engine.variable("gross", in: run) == nil)
        }
    }

    @Test(arguments: [("[]", "[]"), ("[[1,2],[],[3]]", "[[11,12],[],[13]]")])
    func `loops may be empty, nested, and over at once`(rows: String, expected: String) throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 3
        try scenario(limits: limits) { engine in
            let run = try engine.run(
                bundle: """
                    inputs: {rows: list, base: {default: 10}}
                    steps:
                      - id: outer
                        each: rows
                        as: row
                        concurrency: 2
                        steps: [{id: inner, each: row, steps: [{id: n, set: =item + base}], collect: n}]
                        collect: inner
                      - {id: bases, each: [a, b], steps: [wait: 0s], collect: base}
                    """,
                ["rows": rows]
            )
            try engine.pass(milliseconds: 1)

            #expect(try engine.variable("outer", in: run) == expected)
            #expect(try engine.variable("bases", in: run) == "[10,10]")
        }
    }

    @Test func `a loop over a file takes it page by page, and counts and collects across the pages`() throws {
        try scenario { engine in
            let run = try engine.run(
                bundle: """
                    steps:
                      - id: all
                        each: {rowsOf: a.csv, delimiter: ";", runner: plant}
                        steps: [{id: own, set: [=loopCounter, =item]}]
                        collect: own
                    """
            )
            let source = #"{"action":"rows","path":"a.csv","delimiter":";""#

            let pages = #"{"pages":[{"before":0},{"before":2}]}"#
            #expect(try engine.answer("thalweg:file@plant", ["result": pages]) == ["with": source + "}"])
            for (before, items) in [(0, #"["a","b"]"#), (2, #"["c"]"#)] {
                let asked = try engine.answer("thalweg:file@plant", ["result": #"{"items":\#(items)}"#])
                #expect(asked == ["with": source + #","page":{"before":\#(before)}}"#])
            }

            #expect(try engine.instanceState(run) == .completed)
            #expect(try engine.variables(of: run) == ["all": #"[[1,"a"],[2,"b"],[3,"c"]]"#])
        }
    }

    @Test func `the jobs that read a file have their own time-out, and are named in its errors`() throws {
        try scenario { engine in
            _ = try engine.run(
                bundle: """
                    defaults: {timeout: 30s}
                    steps: [{id: all, each: {rowsOf: a.csv, timeout: 1h}, steps: [job: price]}]
                    onError: [{job: regret, with: {at: =error.step}}]
                    """
            )

            let scan = try engine.job("thalweg:file")
            #expect(String(decoding: scan.customHeaders, as: UTF8.self) == #"{"timeout":"PT3600S"}"#)
            try engine.spoil(scan)

            #expect(try engine.answer("regret") == ["at": #""all.open""#])
        }
    }

    @Test func `no more is alive in the last page of a file than in the first`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{each: {rowsOf: a.csv}, concurrency: 4, steps: [job: price]}]")
            let pages = (0..<8).map { #"{"before":\#($0 * 8)}"# }.joined(separator: ",")
            try engine.answer("thalweg:file", ["result": #"{"pages":[\#(pages)]}"#])
            var alive: Set<[String]> = []

            for _ in 0..<8 {
                try engine.answer("thalweg:file", ["result": #"{"items":[1,2,3,4,5,6,7,8]}"#])
                alive.insert(try (engine.active(run) + engine.offered()).sorted())
                for _ in 0..<2 {
                    for job in try engine.activate("price") { try engine.complete(job.key) }
                }
            }

            #expect(alive.count == 1)
            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test func `a bounded loop goes on after its run was suspended`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{each: [1, 2, 3, 4, 5], concurrency: 2, steps: [wait: 1m]}]")

            try engine.send(.suspendInstance(run))
            try engine.pass(minutes: 5)
            try engine.send(.resumeInstance(run))
            #expect(try engine.active(run).count { $0 == "wait-1" } == 2)
            try engine.pass(minutes: 2)

            #expect(try engine.instanceState(run) == .completed)
        }
    }

    @Test func `the last of 30,000 rows cost what the first did`() throws {
        let engine = try EngineHarness(limits: EngineLimits())
        engine.instances.savesAtOnce = false
        let rows = "[" + (1...30_000).map { "{\"sku\":\(100_000 + $0)}" }.joined(separator: ",") + "]"
        let run = try engine.run(bundle: Self.rows.replacing("concurrency: 3", with: "concurrency: 50"), ["rows": rows])
        var costs: [(work: Int, bytes: Int)] = []

        for round in 0..<600 {
            let before = engine.instances.entries.count
            let jobs = try engine.activate("price")
            try #require(jobs.count == 50 && jobs.allSatisfy { $0.texts.keys.sorted() == ["row"] })
            var work = 0
            for job in jobs {
                try engine.complete(job.key, ["net": "1"])
                work += engine.lastWork
            }
            costs.append((work, engine.instances.entries[before...].reduce(0) { $0 + $1.bytes.count }))
            if round % 50 == 0 { try engine.instances.save() }
        }

        #expect(try engine.instanceState(run) == .completed)
        #expect(costs[597].work == costs[2].work)
        #expect(costs[597].bytes < costs[2].bytes * 11 / 10)
    }
}
