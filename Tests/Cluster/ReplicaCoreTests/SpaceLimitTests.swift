import ReplicaCore
import Testing

/// What the space on a disk allows.
@Suite struct SpaceLimitTests {
    private static let large: UInt64 = 100 << 30

    @Test func `replication pauses at a lower mark, and resumes before commands do`() {
        var limit = SpaceLimit()

        let pauses = [255, 64, 63, 127, 128].map { (megabytes: UInt64) in
            _ = limit.update(available: megabytes << 20, total: Self.large)
            return limit.pausesReplication
        }

        #expect(pauses == [false, false, true, true, false])
    }

    @Test func `commands are refused before the disk is full, and taken again once there is clearly more space`() {
        var limit = SpaceLimit()
        #expect(limit.update(available: 256 << 20, total: Self.large) == nil)

        let full = limit.update(available: 255 << 20, total: Self.large)
        #expect(
            full?.trouble
                == "the disk is nearly full: 255 MiB of 102400 MiB are free, 256 MiB are needed; free some space"
        )
        #expect(limit.update(available: 0, total: Self.large) == nil, "it was said already")
        #expect(limit.update(available: 320 << 20, total: Self.large) == nil)

        let free = limit.update(available: 321 << 20, total: Self.large)
        #expect(free?.isNearlyFull == false && free?.trouble == nil)
        #expect(limit.update(available: 320 << 20, total: Self.large) == nil)
    }

    @Test func `no snapshot is fetched while replication is paused, nor one that would pause it`() {
        #expect(!SpaceLimit.admits(0, available: 127 << 20, total: Self.large))
        #expect(SpaceLimit.admits(872 << 20, available: 1_000 << 20, total: Self.large))
        #expect(!SpaceLimit.admits(873 << 20, available: 1_000 << 20, total: Self.large))
    }

    @Test func `of a small disk an eighth must be free`() {
        var limit = SpaceLimit()
        #expect(limit.update(available: 10 << 20, total: 80 << 20) == nil)
        #expect(limit.update(available: 9 << 20, total: 80 << 20)?.isNearlyFull == true)
    }
}
