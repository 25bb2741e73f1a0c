import ProcessEngine
import StateStore
import Testing

/// Events in ad-hoc sub-processes, and what they undo.
@Suite struct AdHocEventTests {
    private static func wanted(_ ids: String...) -> [String: String] {
        ["wanted": "[" + ids.map { "\"\($0)\"" }.joined(separator: ",") + "]"]
    }

    @Test func `an event sub-process undoes what has completed, also beside what is still active`() throws {
        try scenario("ad-hoc-events") { engine in
            let instance = try engine.start("undone", Self.wanted("book", "pay"))
            try engine.work("book")

            try engine.publish("undo", key: "k")

            #expect(try engine.states(of: "ship", in: instance) == [.terminated])
            #expect(try engine.states(of: "pay", in: instance) == [.terminated])
            let undo = try engine.job("undo")
            #expect(undo.elementID == "unbook")
            try engine.complete(undo.key)
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `one that does not interrupt undoes the same, and the rest goes on`() throws {
        try scenario { engine in
            try engine.deploy("ad-hoc-events", replacing: "id=\"asked\"", by: "id=\"asked\" isInterrupting=\"false\"")
            let instance = try engine.start("undone", Self.wanted("book", "pay"))
            try engine.work("book")

            try engine.publish("undo", key: "k")
            #expect(try engine.job("undo").elementID == "unbook")
            try engine.work("ship")
            try engine.work("pay")
            #expect(try engine.active(instance).contains("jobs"))
        }
    }

    @Test func `an event undoes what has completed anywhere in its ad-hoc sub-process, or one activity alone`() throws {
        try scenario("ad-hoc-events") { engine in
            for definition in ["id=\"inside\"", "id=\"inside\" activityRef=\"pay\""] {
                try engine.deploy("ad-hoc-events", replacing: "id=\"inside\"", by: definition)
                let instance = try engine.start("undone", Self.wanted("book", "pay", "decide"))
                for type in ["book", "pay", "decide"] { try engine.work(type) }

                let jobs = try engine.activate("undo")
                #expect(jobs.map(\.elementID) == (definition.contains("pay") ? ["refund"] : ["unbook", "refund"]))
                for job in jobs { try engine.complete(job.key) }
                #expect(try engine.states(of: "undo-inside", in: instance) == [.completed])
                try engine.work("ship")

                // Nothing is undone twice.
                let left = try engine.activate("undo")
                #expect(left.map(\.elementID) == (definition.contains("pay") ? ["unbook"] : []))
                for job in left { try engine.complete(job.key) }
                #expect(try engine.instanceState(instance) == .completed)
            }
        }
    }

    @Test func `it waits for a choice, whatever event sub-processes have come and gone`() throws {
        try scenario("ad-hoc-events") { engine in
            let instance = try engine.start("asked-before")

            try engine.publish("undo", key: "k")
            #expect(try engine.states(of: "answering", in: instance) == [.completed])
            #expect(try engine.active(instance) == ["choices"])
            let choices = try engine.element("choices", in: instance).key
            try engine.send(.activateAdHocElements(.init(key: choices, elements: [.init(elementID: "choice")])))
            try engine.work("choice")

            #expect(try engine.instanceState(instance) == .completed)
        }
    }
}
