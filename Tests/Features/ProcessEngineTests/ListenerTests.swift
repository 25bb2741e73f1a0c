import ProcessEngine
import StateStore
import Testing

/// Execution listeners.
@Suite struct ListenerTests {
    @Test func `the start event of an event sub-process maps what it brings before its listeners are asked`() throws {
        try scenario("listened-handler") { engine in
            let instance = try engine.start("listened-handler")
            try engine.broadcast("news", ["text": "1", "more": "2"])
            try engine.work("listen")

            let handler = try engine.element("handler", in: instance).key
            #expect(try engine.active(instance) == ["work", "handler", "read"])
            #expect(try engine.job("read").variables.entries.map(\.name) == ["note"])
            #expect(try engine.variable("more", in: handler, of: instance) == nil)
        }
    }

    @Test func `listeners are asked one after the other, before the element's own work and before it is left`() throws {
        try scenario("listeners") { engine in
            let instance = try engine.start("listeners", ["x": "1", "second": "\"next\"", "go": "true"])

            #expect(try engine.element("task", in: instance).state == .activating)
            let first = try engine.job("first")
            #expect(first.role == .startListener)
            #expect(first.retries == 2)
            #expect(first.customHeaders == Array(#"{"color":"red"}"#.utf8))
            #expect(first.variables.entries.contains { $0.name == "mapped" && $0.value == Array("2".utf8) })
            #expect(try engine.activate("next").isEmpty && engine.activate("work").isEmpty)
            try engine.complete(first.key)
            try engine.work("next")

            #expect(try engine.element("task", in: instance).state == .activated)
            let work = try engine.job("work")
            #expect(work.role == .element)
            try engine.complete(work.key, ["result": "5"])

            #expect(try engine.element("task", in: instance).state == .completing)
            #expect(try engine.variables(of: instance)["outer"] == "5")
            let last = try engine.job("last")
            #expect(last.role == .endListener)
            try engine.complete(last.key)
            try engine.work("choose")

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "yes", in: instance) == [.completed])
        }
    }

    @Test func `variables of a start listener are the element's own, those of an end listener leave it`() throws {
        try scenario("listeners") { engine in
            let instance = try engine.start("listeners", ["x": "1", "second": "\"next\"", "go": "true"])

            try engine.work("first", ["note": "1"])
            try engine.work("next", ["note": "2"])
            let task = try engine.element("task", in: instance).key
            #expect(try engine.variable("note", in: task, of: instance) == "2")
            try engine.work("work", ["result": "5"])
            try engine.work("last", ["go": "false", "review": "3"])
            try engine.work("choose")

            #expect(try engine.variables(of: instance)["note"] == nil)
            #expect(try engine.variables(of: instance)["review"] == "3")
            #expect(try engine.states(of: "no", in: instance) == [.completed])
        }
    }

    @Test func `boundary events wait from after the start listeners until the end listeners are done`() throws {
        try scenario("listeners") { engine in
            let instance = try engine.start("listeners", ["x": "1", "second": "\"next\""])

            try engine.pass(milliseconds: 20_000)
            #expect(try engine.active(instance) == ["task"])
            try engine.work("first")
            try engine.work("next")
            try engine.work("work")
            let last = try engine.job("last")
            try engine.pass(milliseconds: 10_000)

            #expect(try engine.states(of: "task", in: instance) == [.terminated])
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.state.job(last.key)?.state == .canceled)
            #expect(try engine.refusal(of: .completeJob(last.key, variables: .init(), lease: nil)).code == .notFound)
        }
    }

    @Test func `a listener without retries left is an incident of its own kind, and only it is repeated`() throws {
        try scenario("listeners") { engine in
            let instance = try engine.start("listeners", ["x": "1", "second": "\"next\"", "go": "true"])
            try engine.work("first")
            let job = try engine.job("next")

            try engine.fail(job.key, retries: 0)
            let incident = try engine.incident(instance)
            #expect(incident.type == .listenerNoRetries)
            #expect(incident.jobKey == job.key)
            try engine.send(.updateJob(job.key, .init(retries: 1), lease: nil))
            try engine.resolve(incident.key)

            #expect(try engine.activate("first").isEmpty)
            #expect(try engine.job("next").key == job.key)
            try engine.complete(job.key)
            #expect(try engine.activate("work").count == 1)
        }
    }

    @Test func `a listener whose job type has no value is an incident, and all are asked again`() throws {
        try scenario("listeners") { engine in
            let instance = try engine.start("listeners", ["x": "1"])

            try engine.work("first")
            let incident = try engine.incident(instance)
            #expect(incident.type == .extractValue)
            #expect(try engine.element("task", in: instance).state == .activating)
            try engine.send(
                .setVariables(scope: instance, variables: engine.document(["second": "\"next\""]), isLocal: true)
            )
            try engine.resolve(incident.key)

            try engine.work("first")
            try engine.work("next")
            #expect(try engine.activate("work").count == 1)
        }
    }

    @Test func `what fails after the listeners is repeated without them`() throws {
        try scenario("listeners") { engine in
            let instance = try engine.start("listeners", ["x": "1", "second": "\"next\""])
            for type in ["first", "next", "work", "last", "choose"] { try engine.work(type) }

            let incident = try engine.incident(instance)
            #expect(incident.elementID == "choice")
            try engine.send(.setVariables(scope: instance, variables: engine.document(["go": "true"]), isLocal: true))
            try engine.resolve(incident.key)

            #expect(try engine.activate("choose").isEmpty)
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a listener cannot throw a BPMN error`() throws {
        try scenario("listeners") { engine in
            let instance = try engine.start("listeners", ["x": "1"])
            let job = try engine.job("first")
            let error = Command.ThrowJobError(errorCode: "E", errorMessage: "", variables: .init())

            #expect(try engine.refusal(of: .throwJobError(job.key, error, lease: nil)).code == .invalidState)
            #expect(try engine.active(instance) == ["task"])
        }
    }

    @Test func `the job of a listener ends with its instance`() throws {
        try scenario("listeners") { engine in
            let instance = try engine.start("listeners", ["x": "1"])
            let job = try engine.job("first")

            try engine.send(.cancelInstance(instance))

            #expect(try engine.instanceState(instance) == .terminated)
            #expect(try engine.state.job(job.key)?.state == .canceled)
        }
    }

    @Test func `a message that comes while a scope waits for its end listener is kept for who comes next`() throws {
        try scenario("listeners-at-the-end") { engine in
            let instance = try engine.start("closing")
            let close = try engine.job("close")

            try engine.send(.broadcastSignal("call"))
            try engine.publish("news", key: "k", ttl: 60_000)
            #expect(try engine.active(instance) == ["inner"])
            try engine.complete(close.key)

            #expect(try engine.states(of: "late", in: instance) + engine.states(of: "called", in: instance) == [])
            #expect(try engine.states(of: "reader", in: instance) == [.completed])
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `an event that has happened takes nothing more while it waits for its end listener`() throws {
        try scenario("listeners-at-the-end") { engine in
            let instance = try engine.start("first-of-two")
            try engine.publish("rumour", key: "k")

            try engine.publish("news", key: "k", ttl: 60_000)
            #expect(try engine.active(instance) == ["either"])
            try engine.work("heard")

            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `each instance of a multi-instance activity has its own listeners`() throws {
        try scenario { engine in
            let end = "</bpmn:extensionElements>\n    </bpmn:serviceTask>"
            let loop = """
                </bpmn:extensionElements><bpmn:multiInstanceLoopCharacteristics isSequential="true"><bpmn:extensionElements>
                <zeebe:loopCharacteristics inputCollection="=[1, 2]" inputElement="x"/>
                </bpmn:extensionElements></bpmn:multiInstanceLoopCharacteristics></bpmn:serviceTask>
                """
            try engine.deploy("listeners", replacing: end, by: loop)
            let instance = try engine.start("listeners", ["second": "\"next\"", "go": "true"])

            for _ in 1...2 {
                for type in ["first", "next", "work", "last"] { try engine.work(type) }
            }
            try engine.work("choose")

            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a process begins when its listeners have answered, and a loop when the collection is there`() throws {
        try scenario("listeners-of-processes") { engine in
            let instance = try engine.start("watched-process", ["urgency": "-3"])
            #expect(try engine.active(instance).isEmpty)
            let begin = try engine.job("begin")
            #expect(begin.priority == 5 && begin.role == .startListener)
            try engine.complete(begin.key)
            #expect(try engine.active(instance) == ["each", "beside"])
            let collect = try engine.job("collect")
            #expect(collect.role == .beforeAllListener)
            try engine.complete(collect.key, ["items": "[1,2]"])
            for _ in 1...2 {
                try engine.work("one")
                #expect(try engine.job("each").priority == -3)
                try engine.complete(try #require(try engine.element("each", in: instance).waitsFor))
            }

            // The end event waits for its listener; then it ends the rest.
            #expect(try engine.active(instance) == ["beside", "stop"])
            try engine.work("stopping")
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "beside", in: instance) == [.terminated])
        }
    }

    @Test(arguments: [1, 500]) func `an instance that starts at elements of choice begins there after its listeners`(
        steps: Int
    ) throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = steps
        try scenario("listeners-of-processes", limits: limits) { engine in
            let command = Command.CreateInstance(
                definition: .processID("guests", version: nil),
                startElementIDs: ["sit", "stand", "leave"]
            )
            let (instance, other) = (try engine.create(command), try engine.create(command))
            for type in command.startElementIDs { #expect(try engine.activate(type).isEmpty) }
            try engine.send(.cancelInstance(other))
            #expect(try engine.instanceState(other) == .terminated)

            try engine.work("begin")

            #expect(try engine.active(instance) == ["room", "sit", "stand", "leave"])
            for type in ["stand", "leave", "sit", "stand", "leave"] { try engine.work(type) }
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "room", in: instance) == [.completed])
        }
    }

    @Test func `what starts a process is known to its start listeners, and who listens to the event comes after them`()
        throws
    {
        try scenario("listeners-of-processes") { engine in
            try engine.publish("call", key: "", ["words": "\"hello\""])
            let instance = try #require(try StateDump.processInstances(engine.state).first?.key)
            #expect(try engine.activate("heard").isEmpty)

            // Between the two, the listener of the process changes what the event has mapped.
            try engine.work("hello", ["greeting": "\"bye\""])
            #expect(try engine.activate("answer").isEmpty)
            let heard = try engine.job("heard")
            #expect(heard.role == .endListener)
            try engine.complete(heard.key)

            #expect(try engine.variables(of: instance) == ["greeting": "\"bye\""])
            try engine.work("answer")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a process that its start event waits for can be canceled`() throws {
        try scenario("listeners-of-processes") { engine in
            try engine.publish("call", key: "", ["words": "\"hello\""])
            let instance = try #require(try StateDump.processInstances(engine.state).first?.key)
            #expect(try engine.element("call", in: instance).state == .activated)

            try engine.send(.cancelInstance(instance))

            #expect(try engine.states(of: "call", in: instance) == [.terminated])
            #expect(try engine.instanceState(instance) == .terminated)
        }
    }

    @Test func `a canceled process asks its listeners before it is gone`() throws {
        try scenario("listeners-of-processes") { engine in
            let early = try engine.start("watched-process")
            let late = try engine.start("watched-process")
            try engine.complete(try engine.activate("begin")[1].key)
            for instance in [early, late] {
                try engine.send(.cancelInstance(instance))
                #expect(try engine.active(instance).isEmpty)
                #expect(try engine.instanceState(instance) == .active)
                try engine.send(.cancelInstance(instance))

                for type in ["clean", "report"] { try engine.work(type) }
                #expect(try engine.instanceState(instance) == .terminated)
            }
        }
    }

    @Test func `events, tasks without work, sub-processes and processes have listeners, too`() throws {
        try scenario("listeners-everywhere") { engine in
            let instance = try engine.start("listeners-everywhere")

            for type in ["started", "open", "before", "after", "close", "asleep"] {
                #expect(try engine.instanceState(instance) == .active)
                try engine.work(type)
            }
            #expect(try engine.activate("awake").isEmpty)
            try engine.pass(milliseconds: 10_000)
            for type in ["awake", "ending", "ended", "over"] {
                #expect(try engine.instanceState(instance) == .active)
                // The last one is asked at the end of the process, which has the variable by then.
                try engine.work(type, ["answer": "\"\(type)\""])
            }

            #expect(try engine.instanceState(instance) == .completed)
        }
    }
}
