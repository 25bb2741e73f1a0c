import Alarms
import Basics
import DrillsFeature
import LakeFeature
import SettingsFeature
import Testing

@Suite struct ChoreTests {
    private let world = HealthWorld()
    private let difference = AlarmKind.settingsDiffer.finding(.critical, "auth", "The nodes differ.")

    private func announce(_ chore: Chore?) { for node in 1...3 { world[node].facts.chore = chore } }

    @Test func `what a chore causes and ends is never told, but other trouble is`() {
        announce(.restart)
        world[1].facts.backlog?.reported = [difference, AlarmKind.lakeStalled.finding(.warning, "lake", "Stalled.")]
        world[3].condition = .stopped
        world.run(seconds: 20)
        world.restart(3)
        world.run(seconds: 20)
        announce(nil)
        world.run(seconds: 5)
        world[1].facts.backlog?.reported.removeFirst()
        world.run(seconds: 60)

        #expect(world.told() == ["raised lake-stalled:lake"])
    }

    @Test(arguments: [false, true]) func `a chore that stops halfway or is stuck raises its alarm`(isStuck: Bool) {
        announce(.upgrade)
        world[1].facts.backlog?.reported = [difference]
        world.run(seconds: isStuck ? 1_790 : 30, tick: 1_000)
        #expect(world.told() == [])

        if !isStuck { announce(nil) }
        world.run(seconds: 15)

        #expect(world.told() == ["raised settings-differ:auth"])
    }

    @Test(arguments: [false, true]) func `a node that a chore has stopped is down unless it returns`(givesUp: Bool) {
        world[3].condition = .stopped
        world.run(seconds: 1)
        announce(givesUp ? .upgrade : .restart)
        world.run(seconds: 25)
        #expect(world.told() == [])

        if givesUp { announce(nil) }
        world.run(seconds: 15)

        #expect(world.told() == ["raised node-down:node-3"])
    }

    @Test func `a node that was away before the chore is only away`() {
        world[3].condition = .stopped
        world.run(seconds: 10)
        announce(.restart)
        world.run(seconds: 60)

        #expect(world.told() == [])
    }

    @Test func `the alarm about a kept level follows the level at once`() {
        for text in ["Kept at 4.", "Kept at 5."] {
            world[1].facts.backlog?.reported = [AlarmKind.levelKept.finding(.warning, "cluster", text)]
            world.run(seconds: 3)
            #expect(world.registry.alarms.map(\.finding.summary) == [text])
        }
    }
}
