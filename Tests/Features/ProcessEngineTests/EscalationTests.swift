import ProcessEngine
import StateStore
import Testing

/// Escalations, which notify the enclosing scopes.
@Suite struct EscalationTests {
    @Test func `who throws an escalation goes on when the event that catches it does not interrupt`() throws {
        try scenario("escalations") { engine in
            let instance = try engine.start("escalations", ["code": "\"LATE\""])

            #expect(try engine.active(instance) == ["inner", "later", "work"])
            #expect(try engine.variables(of: instance)["reason"] == "\"why\"")
            try engine.work("later")
            try engine.work("work")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `an interrupting event ends what the escalation came from`() throws {
        try scenario("escalations") { engine in
            let instance = try engine.start("escalations", ["code": "\"STOP\""])

            #expect(try engine.active(instance) == ["stopped"])
            #expect(try engine.states(of: "throw", in: instance) == [.terminated])
            #expect(try engine.states(of: "work", in: instance).isEmpty)
        }
    }

    @Test func `an event without a code catches what no other does`() throws {
        try scenario("escalations") { engine in
            let instance = try engine.start("escalations", ["code": "\"OTHER\""])

            #expect(try engine.active(instance) == ["inner", "noted", "work"])
        }
    }

    @Test func `an escalation that nobody catches changes nothing`() throws {
        try scenario("escalations") { engine in
            let instance = try engine.start("called")

            #expect(try engine.active(instance) == ["rest"])
            #expect(try engine.incidents(instance).isEmpty)
        }
    }

    @Test func `an end event throws to an event sub-process, for which the process waits`() throws {
        try scenario("escalations") { engine in
            let instance = try engine.start("at-end")

            #expect(try engine.active(instance) == ["handler", "handled"])
            #expect(try engine.states(of: "raise", in: instance) == [.completed])
            try engine.work("handled")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `an escalation leaves a called process, which goes on`() throws {
        try scenario("escalations") { engine in
            let instance = try engine.start("caller")

            #expect(try engine.active(instance) == ["call", "telling"])
            try engine.work("rest")
            #expect(try engine.active(instance) == ["telling"])
            try engine.work("telling")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `an event sub-process does not catch the escalations that it throws itself`() throws {
        try scenario("escalations") { engine in
            let instance = try engine.start("again")

            #expect(try engine.active(instance) == ["waiting"])
            #expect(try engine.states(of: "repeating", in: instance) == [.completed])
        }
    }

    @Test func `a code that is no text becomes an incident, and is thrown when it is one`() throws {
        try scenario("escalations") { engine in
            let instance = try engine.start("escalations", ["code": "1"])
            let incident = try engine.incident(instance)
            #expect(incident.elementID == "throw")

            let variables = engine.document(["code": "\"STOP\""])
            try engine.send(.setVariables(scope: instance, variables: variables, isLocal: false))
            try engine.resolve(incident.key)

            #expect(try engine.active(instance) == ["stopped"])
        }
    }
}
