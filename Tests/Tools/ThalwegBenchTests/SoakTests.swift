import Glibc
import ProcessKit
import Testing

@testable import thalweg_bench

@Suite
struct SoakTests {
    private func time(_ seconds: Double) -> UInt64 { .nanoseconds(seconds: seconds) }

    @Test func `an instance is followed until it is found completed`() {
        var ledger = InstanceLedger(retentionSeconds: 60)
        for key: Int64 in 1...4 { ledger.add(key, time: 0) }
        ledger.add(5, time: self.time(9))

        let keys = ledger.due(at: self.time(10))
        let states: [Int64: String] = [1: "COMPLETED", 2: "ACTIVE", 3: "TERMINATED"]
        let lost = ledger.settle(keys, states: states, span: self.time(10)...self.time(11))

        #expect(keys == [1, 2, 3, 4])
        #expect(lost == [3, 4])
        #expect(ledger.completed == 1)
        #expect(ledger.due(at: self.time(20)) == [2, 5])
    }

    @Test func `the retention excuses a missing instance only if it can have ended that long ago`() {
        var ledger = InstanceLedger(retentionSeconds: 60)
        for key: Int64 in 1...2 { ledger.add(key, time: 0) }
        _ = ledger.settle([2], states: [2: "ACTIVE"], span: self.time(50)...self.time(51))

        let lost = ledger.settle([1, 2], states: [:], span: self.time(70)...self.time(71))

        #expect(lost == [2])
        #expect(ledger.expired == 1)
    }

    @Test func `a file that backups share counts once`() throws {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        try Files.write([UInt8](repeating: 1, count: 65_536), to: folder + "/first")
        let alone = SoakSamples.bytes(in: folder) { _ in true }

        try #require(link(folder + "/first", folder + "/second") == 0)
        let shared = SoakSamples.bytes(in: folder) { _ in false }

        #expect(alone.matching > 0)
        #expect(shared.other == alone.matching)
    }
}
