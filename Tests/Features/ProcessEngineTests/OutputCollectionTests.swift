import ProcessEngine
import StateStore
import Testing

/// Output collections while their loop or ad-hoc sub-process is running.
@Suite struct OutputCollectionTests {
    private static func limits(copied: Int) -> EngineLimits {
        var limits = EngineLimits()
        limits.copiedResults = copied
        return limits
    }

    @Test(arguments: [3, 2])
    func `the collection is a local variable that each result updates`(copied: Int) throws {
        try scenario("output-collections", limits: Self.limits(copied: copied)) { engine in
            let instance = try engine.start("vote", ["members": "[1,2,3]"])
            let jobs = try engine.activate("ask")
            let body = try #require(try engine.elements(instance).first { $0.elementID == "ask" }).key
            func local() throws -> String? { try engine.variable("answers", in: body, of: instance) }
            #expect(try local() == (copied == 3 ? "[null,null,null]" : "null"))
            for job in jobs {
                let given = job.variables.entries.first { $0.name == "answers" }
                #expect(given?.value == Array("[null,null,null]".utf8))
            }

            try engine.complete(jobs[2].key, ["answer": "true"])
            #expect(try local() == (copied == 3 ? "[null,null,true]" : "null"))
            #expect(try engine.variable("answers", in: instance) == nil)
            try engine.complete(jobs[0].key, ["answer": "true"])

            // The completion condition and the condition of the outgoing flow have both read it.
            #expect(try engine.active(instance) == ["accept"])
            #expect(try engine.variable("answers", in: instance) == "[true,null,true]")
        }
    }

    @Test(arguments: [1_000, 0])
    func `an iteration reads earlier results, under the name of the input collection too`(copied: Int) throws {
        var limits = Self.limits(copied: copied)
        limits.loopRowsPerStep = 2
        try scenario("output-collections", limits: limits) { engine in
            let instance = try engine.start("sums", ["numbers": "[1,1,1,1,1,1]"])

            #expect(try engine.variable("numbers", in: instance) == "[1,2,4,8,16,32]")
        }
    }

    @Test(arguments: [1_000, 0])
    func `an ad-hoc sub-process sees its results so far`(copied: Int) throws {
        try scenario("output-collections", limits: Self.limits(copied: copied)) { engine in
            let instance = try engine.start("research")
            let tools = try #require(try engine.elements(instance).first { $0.elementID == "tools" }).key
            #expect(try engine.variable("facts", in: tools, of: instance) == "[]")

            try engine.work("call", ["fact": "1"])
            #expect(try engine.variable("facts", in: tools, of: instance) == (copied > 0 ? "[1]" : "null"))
            try engine.work("read", ["fact": "2"])

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variable("facts", in: instance) == "[1,2]")
        }
    }

    @Test(arguments: [(4, 12, true), (3, 12, false), (4, 11, false)])
    func `large results are not copied`(bytes: Int, rewritten: Int, isCopied: Bool) throws {
        var limits = EngineLimits()
        (limits.copiedResultBytes, limits.rewrittenResultBytes) = (bytes, rewritten)
        try scenario("output-collections", limits: limits) { engine in
            let instance = try engine.start("vote", ["members": "[1,2,3]"])
            let body = try #require(try engine.elements(instance).first { $0.elementID == "ask" }).key

            try engine.complete(engine.activate("ask")[0].key, ["answer": "true"])

            #expect(try engine.variable("answers", in: body, of: instance) == (isCopied ? "[true,null,null]" : "null"))
        }
    }
}
