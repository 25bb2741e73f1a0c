import Basics
import RaftCore
import RaftLog
import SimulatedDisk
import Testing

/// Several groups in one log that do different things at different speeds, on a disk that loses power at every
/// operation.
struct SeveralGroupsTests {
    /// The groups as arrays. One is slow, so that old files are needed for its sake; one goes and comes again.
    private struct Model {
        var groups: [GroupID: LogModel] = [:]
        private var random: SplitMix64
        private static let numbers = [GroupID.cluster, .one, .two, GroupID(3)]

        init(seed: UInt64) { self.random = SplitMix64(seed: seed) }

        mutating func step(_ log: some DurableLog) throws {
            let number = Self.numbers[[0, 1, 1, 1, 2, 2, 2, 3][Int(self.random.next(below: 8))]]
            if var group = self.groups[number] {
                if number == .two, self.random.next(below: 12) == 0 {
                    try log.deleteGroup(number, incarnation: .first)
                    self.groups[number] = nil
                } else {
                    try group.step(log)
                    self.groups[number] = group
                }
            } else {
                try log.createGroup(number, incarnation: .first, configuration: .three)
                self.groups[number] = LogModel(seed: self.random.next(), group: number)
            }
        }

        /// Whether the log is exactly this.
        func fits(_ log: some DurableLog) throws -> Bool {
            guard try log.groups() == self.groups.keys.sorted() else { return false }
            for (number, group) in self.groups {
                guard try log.status(of: number) == group.status, try log.all(number) == group.entries else {
                    return false
                }
            }
            return true
        }
    }

    @Test(arguments: LogMemory.allCases)
    func `several groups are what simple models are, across openings`(_ memory: LogMemory) throws {
        for seed in 1...2 as ClosedRange<UInt64> {
            let disk = SimulatedDisk()
            var model = Model(seed: seed)
            var log = try LogFixture.open(on: disk, memory)
            for step in 0..<150 {
                try model.step(log)
                if step % 10 == 9 {
                    // Closed properly, or left as by a crash.
                    if step % 20 == 9 { log.close() }
                    log = try LogFixture.open(on: SimulatedDisk(disk.image), memory, mustExist: true)
                    #expect(try model.fits(log), "seed \(seed), step \(step)")
                    log.close()
                    log = try LogFixture.open(on: disk, memory, mustExist: true)
                }
                #expect(try model.fits(log), "seed \(seed), step \(step)")
            }
            for group in try log.groups() { try log.verify(group) }
        }
    }

    @Test(arguments: 1...2 as ClosedRange<UInt64>)
    func `a power cut at every operation leaves all groups as they were acknowledged, or with the write under way`(
        seed: UInt64
    ) throws {
        let disk = SimulatedDisk()
        let log = try LogFixture.open(on: disk)
        var model = Model(seed: seed)
        disk.startRecording()
        var history = [(operations: 0, model: model)]
        for _ in 0..<25 {
            try model.step(log)
            history.append((disk.recordedCount, model))
        }

        try #require(disk.recording).forEachStep { done, image in
            let last = history.lastIndex { $0.operations <= done } ?? 0
            let allowed = history[last..<min(last + 2, history.count)]
            for loss in [DiskImage.Loss.losesAll, .random(seed: seed << 20 + UInt64(done)), .losesNothing] {
                let found = try LogFixture.open(on: SimulatedDisk(image.afterPowerCut(loss)), mustExist: true)
                let isAllowed = try allowed.contains { try $0.model.fits(found) }
                #expect(isAllowed, "seed \(seed), \(done) operations, \(loss)")
            }
        }
    }
}
