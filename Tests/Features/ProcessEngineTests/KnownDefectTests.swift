import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Situations that other engines are known to get wrong.
@Suite struct KnownDefectTests {
    @Test func `concurrent messages to a non-interrupting event each correlate once`() throws {
        var limits = EngineLimits()
        limits.subscriptionsPerMessage = 2
        limits.stepsPerCommand = 1
        try scenario("boundary-message", limits: limits) { engine in
            // More than a page is buffered, and more arrive while those are still being worked off.
            for _ in 1...7 { try engine.publish("info", key: "k", ttl: 60_000) }
            engine.continuesChains = false
            let instance = try engine.start("boundary-message", ["key": "\"k\""])
            for _ in 1...5 {
                try engine.publish("info", key: "k", ttl: 60_000)
                try engine.continueChains(limit: 1)
            }
            try engine.continueChains()

            #expect(try engine.states(of: "informed", in: instance).count == 12)
        }
    }

    @Test func `messages that were correlated do not hide buffered ones behind them`() throws {
        var limits = EngineLimits()
        limits.subscriptionsPerMessage = 2
        try scenario("rules", limits: limits) { engine in
            for number in 1...7 { try engine.publish("go", key: "k", ttl: 60_000, ["n": "\(number)"]) }

            for number in 1...7 {
                let instance = try engine.start("arrivals", ["key": "\"k\""])
                #expect(try engine.variable("n", in: instance) == "\(number)")
            }
        }
    }

    @Test func `buffered messages start instances in the order of their publication, whatever their names`() throws {
        var limits = EngineLimits()
        limits.subscriptionsPerMessage = 2
        try scenario("rules", limits: limits) { engine in
            let names = ["a", "b", "a", "a", "b", "a"]
            for name in names { try engine.publish(name, key: "k", ttl: 60_000) }

            for _ in names { try engine.work("serve") }

            let starts = try engine.instances(of: "opened").compactMap { try engine.elements($0.key).first?.elementID }
            #expect(starts == names.map { "by-" + $0 })
        }
    }

    @Test func `a tree of 1,000 nested calls is canceled in turns`() throws {
        try scenario("rules") { engine in
            engine.instances.savesAtOnce = false
            let root = try engine.start("deep")
            for _ in 1...1_000 { try engine.work("beside") }
            engine.continuesChains = false

            try engine.send(.cancelInstance(root))

            #expect(try engine.continueChains() > 3)
            try engine.instances.save()
            #expect(try engine.instances(of: "deep").count { $0.state == .terminated } == 1_001)
        }
    }
}
