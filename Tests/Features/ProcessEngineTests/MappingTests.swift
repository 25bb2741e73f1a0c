import ProcessEngine
import StateStore
import Testing

@Suite struct MappingTests {
    private static let variables = [
        "kind": "\"work\"", "count": "1",
        "customer": #"{"name":"N","mail":"M","address":{"zip":"1","city":"C"}}"#,
    ]

    @Test func `nested targets hold what they define and hide nothing else of the outer variable`() throws {
        try scenario("nested-inputs") { engine in
            let instance = try engine.start("nested-inputs", Self.variables)

            let task = try engine.element("task", in: instance).key
            #expect(
                try engine.variable("customer", in: task, of: instance)
                    == #"{"name":"N","address":{"code":"1","city":"C"}}"#
            )
            #expect(
                try engine.variable("seen", in: task, of: instance)
                    == #"{"name":"N","mail":"M","address":{"zip":"1","city":"C","code":"1"}}"#
            )
            #expect(try engine.variable("count", in: task, of: instance) == "2")
            #expect(try engine.variables(of: instance)["customer"] == Self.variables["customer"])
        }
    }

    @Test func `an activation that is tried again maps what it mapped the first time`() throws {
        try scenario("nested-inputs") { engine in
            var variables = Self.variables
            variables["kind"] = "1"
            let instance = try engine.start("nested-inputs", variables)
            let incident = try engine.incident(instance)
            let task = try engine.element("task", in: instance).key
            let first = try ["customer", "seen", "count"].map { try engine.variable($0, in: task, of: instance) }

            try engine.send(
                .setVariables(scope: instance, variables: engine.document(["kind": "\"x\""]), isLocal: false)
            )
            try engine.resolve(incident.key)

            #expect(try engine.active(instance) == ["task"])
            let second = try ["customer", "seen", "count"].map { try engine.variable($0, in: task, of: instance) }
            #expect(first == second)
            #expect(second[2] == "2")
        }
    }

    /// An é is one character or an e with an accent: Swift takes them for equal, documents and databases do not.
    @Test func `names that only look alike are those of two variables`() throws {
        try scenario("service-task") { engine in
            let names = ["\u{E9}", "e\u{301}"]
            let entries = names.enumerated().map { VariableDocument.Entry(name: $1, value: Array("\($0)".utf8)) }
            _ = try engine.create(
                .init(definition: .processID("service-task", version: nil), variables: VariableDocument(entries))
            )

            let job = try engine.job("work")

            let found = job.variables.entries.map { (Array($0.name.utf8), $0.value) }
            #expect(found.count == 2)
            for entry in entries { #expect(found.contains { $0 == (Array(entry.name.utf8), entry.value) }) }
        }
    }

    @Test func `a script's result may be one entry of a variable`() throws {
        try scenario("script-path") { engine in
            let known = try engine.start("script-path", ["x": "1", "order": #"{"id":7,"total":{"gross":3}}"#])
            let new = try engine.start("script-path", ["x": "1"])

            #expect(try engine.variables(of: known)["order"] == #"{"id":7,"total":{"gross":3,"net":2}}"#)
            #expect(try engine.variables(of: new)["order"] == #"{"total":{"net":2}}"#)
        }
    }

    @Test func `a range is stored as FEEL shows it`() throws {
        try scenario("range-result") { engine in
            let instance = try engine.start("range-result")
            #expect(try engine.variables(of: instance)["r"] == "\"[1..5)\"")
        }
    }
}
