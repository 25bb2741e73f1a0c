import BackupCore
import Basics
import Testing

@Suite struct HoldTests {
    private static func beats(_ mark: String) -> [String: OriginalWatch.Beat] {
        ["node": OriginalWatch.Beat(mark: mark, interval: 2_000)]
    }

    @Test func `the original is gone when its heartbeat is absent or has stood still`() {
        #expect(OriginalWatch([:]).verdict == .gone)

        var watch = OriginalWatch(Self.beats("a"))
        watch.observe(Self.beats("a"), after: 8_999)
        #expect(watch.verdict == .undecided)
        watch.observe(Self.beats("a"), after: 1)
        #expect(watch.verdict == .gone)
    }

    @Test func `a heartbeat that has moved must stand still for longer, or be withdrawn`() {
        var watch = OriginalWatch(Self.beats("a"))
        watch.observe(Self.beats("b"), after: 1_000_000)
        watch.observe(Self.beats("b"), after: 26_999)
        #expect(watch.verdict == .running)

        var withdrawn = watch
        withdrawn.observe([:], after: 0)
        watch.observe(Self.beats("b"), after: 1)
        #expect(watch.verdict == .gone && withdrawn.verdict == .gone)
    }

    @Test func `a location that cannot be read, and a first sight, prove nothing`() {
        for var watch in [OriginalWatch(nil), OriginalWatch(Self.beats("a"))] {
            watch.observe(nil, after: 1_000_000)
            #expect(watch.verdict == .undecided)
        }
        var watch = OriginalWatch([:])
        watch.observe(Self.beats("a"), after: 1_000_000)
        #expect(watch.verdict == .undecided)
    }

    @Test func `only an operator lifts a trial or a takeover`() {
        var (trial, old) = (HoldRecord(restoredFrom: "a", isTrial: true), HoldRecord.lifted)
        old.noteTakeover(epoch: 100)
        trial.note(.gone)
        old.note(.gone)
        #expect(trial.cause == .trial && old.cause == .takenOver)
    }

    @Test func `a hold that has ended by itself returns with the original, until an operator lifts it`() {
        var record = HoldRecord(restoredFrom: "a", isTrial: false)
        for verdict: OriginalWatch.Verdict in [.gone, .undecided, .running] {
            record.note(verdict)
            #expect(record.cause == (verdict == .running ? .originalRuns : nil))
        }
        record.note(.gone)
        record.lift(now: 1)
        record.note(.running)
        #expect(record.cause == nil && !record.watchesOriginal)
    }

    @Test func `a copy that has seen its original running stays held when that stops`() {
        var (restored, clone) = (HoldRecord(restoredFrom: "a", isTrial: false), HoldRecord.lifted)
        clone.noteClone()
        restored.note(.running)
        var recovered = HoldRecord(recoveredFrom: "a", at: 1)
        #expect(recovered.cause == nil)
        recovered.note(.running)
        for var record in [restored, clone, recovered] {
            record.note(.gone)
            #expect(record.cause == .originalRuns)
        }
    }

    @Test func `of two servers with one heartbeat the later gives way, whatever its clock says`() {
        var original = BeatOrder(after: nil)
        let imaged = original.next(now: 100)
        var (restarted, clone, paused) = (BeatOrder(after: imaged), BeatOrder(after: imaged), original)
        let isOwnBeatForeign = restarted.givesWay(to: imaged)
        #expect(!isOwnBeatForeign)

        let later = original.next(now: 102)
        let first = [clone.givesWay(to: later), paused.givesWay(to: later), original.givesWay(to: imaged)]
        #expect(first == [true, true, false])
        // The original has stalled for so long that the clone began.
        let second = [original.givesWay(to: clone.next(now: 5)), clone.givesWay(to: original.next(now: 130))]
        #expect(second == [false, true] && original.hasBegun && !clone.hasBegun)
    }

    @Test func `after a lift only a later takeover holds the site again`() {
        var record = HoldRecord.lifted
        record.noteTakeover(epoch: nil)
        record.lift(now: 200)
        for epoch: Int64? in [nil, 100] { record.noteTakeover(epoch: epoch) }
        #expect(record.cause == nil)
        record.noteTakeover(epoch: 300)
        #expect(record.cause == .takenOver)
    }

    @Test func `a retirement holds until it is lifted, and only a later one holds again`() {
        var record = HoldRecord.lifted
        record.noteRetirement(at: 100)
        #expect(record.cause == .retired)
        record.lift(now: 50)
        record.noteRetirement(at: 100)
        #expect(record.cause == nil)
        record.noteRetirement(at: 101)
        #expect(record.cause == .retired)
    }

    @Test func `nodes agree whichever of them hears of the other`() {
        let restored = HoldRecord(restoredFrom: "a", isTrial: false)
        var (running, lifted, takenOver) = (restored, restored, restored)
        running.note(.running)
        lifted.lift(now: 1)
        takenOver.noteTakeover(epoch: 1)
        var ended = restored
        ended.note(.gone)
        var returned = ended
        returned.note(.running)
        let ascending = [.joining, .lifted, restored, running, ended, lifted, takenOver, returned]

        for (place, earlier) in ascending.enumerated() {
            for later in ascending[place...] {
                var (one, other) = (earlier, later)
                one.merge(later)
                other.merge(earlier)
                #expect(one == later && other == later)
            }
        }
    }

    @Test func `the file keeps everything, and notices damage`() throws {
        var (record, watch) = (HoldRecord(restoredFrom: "a", isTrial: false, at: 3), OriginalWatch(Self.beats("a")))
        record.note(.gone)
        record.noteTakeover(epoch: 7)
        for _ in 0..<2 { watch.observe(Self.beats("b"), after: 5) }
        let file = HoldFile(record, sighting: HoldFile.Sighting(location: "/backups", watch: watch, time: 9))

        #expect(try HoldFile(decoding: file.encoded()) == file)
        #expect(throws: (any Error).self) { try HoldFile(decoding: Array(file.encoded().dropLast())) }
    }
}
