import Basics
import Records
import StateStore
import Testing

@testable import ProcessEngine

@Suite struct MessageCursorTests {
    /// The events of a random course with long lists of subscriptions and of buffered messages.
    ///
    /// - Parameter forgets: whether the engine loses its cursors before every command.
    private func course(seed: UInt64, forgets: Bool) throws -> [[UInt8]] {
        var random = SplitMix64(seed: seed)
        let engine = try EngineHarness(limits: EngineLimits())
        engine.instances.savesAtOnce = false
        try engine.deploy(["receive"])
        try engine.deploy("receive", replacing: #"id="receive""#, by: #"id="other""#)
        let targets = try ["receive", "other"].map {
            try #require(try engine.state.latestDefinition(processID: $0, tenantID: defaultTenantID)).key
        }
        var instances: [Key] = []
        for turn in 0..<400 {
            if forgets { engine.instances.engine.messageCursors.removeAll() }
            let favoursMessages = turn / 50 % 2 == 1
            let command: Command
            if let instance = instances.dropFirst(random.next(below: instances.count + 1)).first, random.chance(30) {
                let target = targets[random.next(below: 2)]
                let choices: [Command] = [
                    .suspendInstance(instance), .resumeInstance(instance), .cancelInstance(instance),
                    .migrateInstance(instance, to: target, [.init("wait", to: "wait")]),
                ]
                command = choices[random.next(below: choices.count)]
            } else if random.chance(favoursMessages ? 90 : 10) {
                command = engine.publication("go", key: "k", ttl: Int64(random.next(below: 4)) * 100)
            } else {
                instances.append(try engine.start(random.chance(70) ? "receive" : "other", ["key": "\"k\""]))
                continue
            }
            do { try engine.send(command) } catch is Rejection {}
            engine.skip(milliseconds: 1)
        }
        return engine.instances.entries.map(\.bytes)
    }

    @Test(arguments: [1, 2, 3] as [UInt64])
    func `cursors change no event`(seed: UInt64) throws {
        let isSame = try course(seed: seed, forgets: false) == course(seed: seed, forgets: true)
        #expect(isSame)
    }
}
