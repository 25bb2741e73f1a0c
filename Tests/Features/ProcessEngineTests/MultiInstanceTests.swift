import BPMNModel
import Basics
import ProcessEngine
import StateStore
import Testing

/// Activities that are done more than once.
@Suite struct MultiInstanceTests {
    private static func limits(steps: Int = 500, rows: Int = 1_000) -> EngineLimits {
        var limits = EngineLimits()
        limits.stepsPerCommand = steps
        limits.loopRowsPerStep = rows
        return limits
    }

    /// The jobs that there are, by the item or the number of their inner instance.
    private static func jobs(_ engine: EngineHarness, by name: String) throws -> [String: Key] {
        Dictionary(
            uniqueKeysWithValues: try engine.activate("work").map { job in
                let value = try #require(job.variables.entries.first { $0.name == name }?.value)
                return (String(decoding: value, as: UTF8.self), job.key)
            }
        )
    }

    private static func expectNoRows(_ engine: EngineHarness) throws {
        for table in ["loop", "loop_items", "loop_instance"] { #expect(try StateDump.count(table, engine.state) == 0) }
    }

    @Test func `each item has an instance of its own, and results come in the order of the items`() throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start("each", ["items": "[5,6,7]", "key": "1"])
            let elements = try engine.elements(instance).filter { $0.elementID == "task" }
            #expect(elements.map(\.kind) == [.multiInstanceBody, .serviceTask, .serviceTask, .serviceTask])
            #expect(elements.dropFirst().allSatisfy { $0.scopeKey == elements[0].key })
            let locals = try engine.state.variables(scope: elements[2].key, processInstance: instance)
            #expect(
                locals.map { "\($0.name)=\(String(decoding: $0.value, as: UTF8.self))" }
                    == ["doubled=12", "item=6", "loopCounter=2", "result=null"]
            )

            let jobs = try Self.jobs(engine, by: "item")
            try engine.complete(#require(jobs["7"]), ["result": "\"c\"", "item": "9"])
            try engine.complete(#require(jobs["5"]), ["result": "{\"a\":1}"])
            #expect(try engine.variables(of: instance)["results"] == nil)
            try engine.complete(#require(jobs["6"]))

            #expect(try engine.active(instance) == ["after"])
            #expect(
                try engine.variables(of: instance) == [
                    "items": "[5,6,7]", "key": "1", "results": "[{\"a\":1},null,\"c\"]",
                ]
            )
            try Self.expectNoRows(engine)
        }
    }

    @Test(arguments: [false, true]) func `results share rows while a long loop runs, and keep their order`(
        isShuffled: Bool
    ) throws {
        try scenario("multi-instance", limits: Self.limits(rows: 16)) { engine in
            let items = "[\((0..<70).map(String.init).joined(separator: ","))]"
            let instance = try engine.start("each", ["items": items, "key": "1"])
            let jobs = try Self.jobs(engine, by: "item")

            // The one that is left open lies among those that are joined.
            for item in (0..<70).map({ isShuffled ? $0 * 29 % 70 : $0 }) where item != 5 {
                try engine.complete(#require(jobs["\(item)"]), ["result": "\(item)"])
            }
            #expect(try StateDump.count("loop_instance", engine.state) < (isShuffled ? 70 : 35))
            try engine.complete(#require(jobs["5"]), ["result": "5"])

            #expect(try engine.variables(of: instance)["results"] == items)
            try Self.expectNoRows(engine)
        }
    }

    @Test func `an empty collection completes the activity at once with an empty list`() throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start("each", ["items": "[]", "key": "1"])

            #expect(try engine.active(instance) == ["after"])
            #expect(try engine.variables(of: instance)["results"] == "[]")
            #expect(try engine.states(of: "task", in: instance) == [.completed])
        }
    }

    @Test func `in a sequential loop one instance ends before the next begins`() throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start("in-turn", ["items": "[\"a\",\"b\",\"c\"]"])
            for number in 1...3 {
                // What happens to the collection meanwhile changes nothing.
                try engine.send(
                    .setVariables(scope: instance, variables: engine.document(["items": "[]"]), isLocal: true)
                )
                #expect(try engine.active(instance) == ["task-2", "task-2"])
                let job = try engine.job("work")
                #expect(job.variables.entries.first { $0.name == "loopCounter" }?.value == Array("\(number)".utf8))
                try engine.complete(job.key, ["result": "{\"value\":\(number)}"])
            }
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance)["results"] == "[1,2,3]")
        }
    }

    @Test func `a completion condition ends the rest, and what is there of the results is kept`() throws {
        try scenario("multi-instance") { engine in
            let half = try engine.start("half", ["items": "[1,2,3,4]"])
            let jobs = try Self.jobs(engine, by: "loopCounter")
            try engine.complete(#require(jobs["3"]), ["result": "3"])
            #expect(try engine.instanceState(half) == .active)
            try engine.complete(#require(jobs["1"]), ["result": "1"])
            #expect(try engine.instanceState(half) == .completed)
            #expect(try engine.variables(of: half)["results"] == "[1,null,3,null]")
            #expect(
                try engine.states(of: "task-3", in: half)
                    == [.completed, .completed, .terminated, .completed, .terminated]
            )

            // The condition sees what the instance that completes has.
            let stopped = try engine.start("half", ["items": "[1,2,3,4]"])
            try engine.complete(#require(try Self.jobs(engine, by: "loopCounter")["4"]), ["result": "4"])
            #expect(try engine.variables(of: stopped)["results"] == "[null,null,null,4]")
            try Self.expectNoRows(engine)
        }
    }

    @Test func `boundary events are on the loop as a whole: who interrupts it leaves no results`() throws {
        try scenario("multi-instance") { engine in
            let stopped = try engine.start("each", ["items": "[1,2]", "key": "\"a\""])
            let failed = try engine.start("each", ["items": "[1,2]", "key": "\"b\""])
            try engine.pass(minutes: 1)
            #expect(try engine.states(of: "reminded", in: stopped) == [.completed])
            let jobs = try engine.activate("work")
            try engine.complete(jobs[0].key, ["result": "1"])

            try engine.publish("stop", key: "a")
            try engine.throwError(jobs[3].key, "E")

            for instance in [stopped, failed] {
                #expect(try engine.active(instance) == ["rescue"])
                #expect(try engine.variables(of: instance)["results"] == nil)
            }
            #expect(try engine.states(of: "task", in: stopped) == [.terminated, .completed, .terminated])
            #expect(try engine.states(of: "task", in: failed) == [.terminated, .terminated, .terminated])
            try Self.expectNoRows(engine)
        }
    }

    @Test func `loops are in loops, and go by a number as well`() throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start("nested", ["lists": "[[1,2],[],[3]]", "times": "4"])

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance)["sums"] == "[[1,4],[],[9]]")
            #expect(try engine.variables(of: instance)["last"] == "4")
            #expect(try engine.states(of: "thrice", in: instance).count == 5)
        }
    }

    @Test func `calls, user tasks and receive tasks are done for each item too`() throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start("others", ["items": "[\"ann\",\"bob\"]"])
            #expect(try engine.variables(of: instance)["answers"] == "[\"ann!\",\"bob!\"]")
            #expect(try engine.variables(of: instance)["given"] == nil)

            let tasks = try StateDump.userTasks(engine.state)
            #expect(tasks.map(\.assignee) == ["ann", "bob"])
            for task in tasks { try engine.send(.completeUserTask(task.key, variables: .init(), action: nil)) }
            try engine.publish("letter", key: "bob", ["text": "\"to bob\""])
            try engine.publish("letter", key: "ann", ["text": "\"to ann\""])

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance)["letters"] == "[\"to ann\",\"to bob\"]")
        }
    }

    @Test(arguments: [
        ("each", ["items": "null"], ["items": "[]"]), ("each", [:], ["items": "[]"]),
        ("each", ["items": "3"], ["items": "[]"]),
        ("nested", ["lists": "[]", "times": "-1"], ["times": "0"]),
        ("nested", ["lists": "[]", "times": "1000001"], ["times": "1"]),
    ])
    func `what is no list, and no possible number, is an incident that can be resolved`(
        process: String,
        wrong: [String: String],
        right: [String: String]
    ) throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start(process, wrong.merging(["key": "1"]) { $1 })
            let incident = try engine.incident(instance)
            #expect(incident.type == .extractValue)
            #expect(try engine.element(incident.elementID, in: instance).kind == .multiInstanceBody)

            try engine.resolve(incident.key)
            let second = try engine.incident(instance)
            try engine.send(.setVariables(scope: instance, variables: engine.document(right), isLocal: true))
            try engine.resolve(second.key)

            #expect(try engine.incidents(instance).isEmpty)
            if process == "each" { try engine.work("after") }
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `an inner instance has incidents of its own`() throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start("half", ["items": "[1,2,3,4]"])
            let job = try #require(try engine.activate("work").first)
            try engine.fail(job.key, retries: 0)
            let incident = try engine.incident(instance)
            #expect(incident.elementInstanceKey == job.elementInstanceKey)

            try engine.send(.updateJob(job.key, .init(retries: 1), lease: nil))
            try engine.resolve(incident.key)

            #expect(try engine.incidents(instance).isEmpty)
            #expect(try engine.activate("work").map(\.key) == [job.key])
        }
    }

    @Test(arguments: [(1, 1), (2, 3), (3, 1_000), (7, 2), (40, 7)])
    func `a loop may be cut anywhere`(steps: Int, rows: Int) throws {
        try scenario("multi-instance", limits: Self.limits(steps: steps, rows: rows)) { engine in
            let items = (1...70).map(String.init).joined(separator: ",")
            let nested = try engine.start("nested", ["lists": "[[1,2],[\(items)]]", "times": "9"])
            let each = try engine.start("each", ["items": "[\(items)]", "key": "\"a\""])
            let half = try engine.start("half", ["items": "[\(items)]"])
            let canceled = try engine.start("each", ["items": "[\(items)]", "key": "\"b\""])
            engine.continuesChains = false
            for job in try engine.activate("work") {
                let isWanted = job.processInstanceKey == each || job.processInstanceKey == half
                guard isWanted, try engine.state.job(job.key)?.state == .activated else { continue }
                try engine.complete(job.key, ["result": "1"])
                try engine.continueChains(limit: 1)
            }
            try engine.publish("stop", key: "b")
            try engine.continueChains(limit: 2)
            try engine.send(.cancelInstance(canceled))
            try engine.continueChains()

            #expect(try engine.instanceState(nested) == .completed)
            #expect(try engine.variables(of: nested)["last"] == "9")
            #expect(try engine.active(each) == ["after"])
            #expect(try engine.variables(of: each)["results"]?.count == 141)
            #expect(try engine.instanceState(half) == .completed)
            #expect(try engine.variables(of: half)["results"]?.contains("null") == true)
            #expect(try engine.instanceState(canceled) == .terminated)
            try Self.expectNoRows(engine)
        }
    }

    @Test func `a long loop takes turns with others, and each item costs the same`() throws {
        try scenario("multi-instance", "service-task", limits: Self.limits(steps: 50)) { engine in
            engine.continuesChains = false
            let items = (1...2_000).map(String.init).joined(separator: ",")
            let long = try engine.start("each", ["items": "[\(items)]", "key": "1"])
            var sizes: [Int] = []
            for _ in 0..<30 {
                #expect(try engine.continueChains(limit: 1) == 1)
                sizes.append(engine.instances.entries.last?.bytes.count ?? 0)
                let other = try engine.start("service-task")
                #expect(try engine.active(other) == ["task"])
            }
            #expect(Set(sizes.map { $0 / 1_000 }).count <= 2, "\(sizes)")

            try engine.send(.cancelInstance(long))
            try engine.continueChains()
            #expect(try engine.instanceState(long) == .terminated)
            try Self.expectNoRows(engine)
        }
    }

    @Test func `results that fit into no variable are an incident`() throws {
        var limits = Self.limits()
        limits.loopBytes = 20
        try scenario("multi-instance", limits: limits) { engine in
            let instance = try engine.start("in-turn", ["items": "[1,2]"])
            for _ in 1...2 { try engine.work("work", ["result": "{\"value\":\"0123456789\"}"]) }
            #expect(try engine.incident(instance).type == .messageSizeExceeded)

            let other = try engine.start("in-turn", ["items": "[\"0123456789\",\"0123456789\"]"])
            #expect(try engine.incident(other).type == .messageSizeExceeded)
        }
    }
}
