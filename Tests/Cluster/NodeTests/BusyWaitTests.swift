import Gateway
import Testing

@Suite struct BusyWaitTests {
    /// A thread with a clock of its own, which only pauses move on.
    private final class Poller {
        private var wait = BusyWait(microseconds: 100)
        private var time: UInt64 = 0

        /// Waits several times for something that comes after `delay`. All times are microseconds.
        ///
        /// - Returns: how long each wait has polled.
        func poll(times: Int, delay: UInt64, pause: UInt64 = 10) -> [UInt64] {
            var lengths: [UInt64] = []
            for _ in 0..<times {
                let begin = time
                wait.poll(now: { time * 1_000 }, pause: { time += pause }, until: { time >= begin + delay })
                lengths.append(time - begin)
            }
            return lengths
        }
    }

    @Test func `polling ends when the news is there, and goes on as long as it pays`() {
        #expect(Poller().poll(times: 3, delay: 30) == [30, 30, 30])
    }

    @Test func `polls in vain are bounded and get rare, and polling comes back when it pays again`() {
        let poller = Poller()
        #expect(poller.poll(times: 7, delay: 5_000) == [100, 0, 100, 0, 0, 0, 100])
        #expect(poller.poll(times: 1_000, delay: 5_000).filter { $0 > 0 }.count < 20)
        #expect(Array(poller.poll(times: 65, delay: 30).suffix(2)) == [30, 30])
    }

    @Test func `a neighbour that takes the core once stops polling briefly, one that stays stops it for long`() {
        let poller = Poller()
        #expect(poller.poll(times: 1, delay: 30, pause: 4_000) == [4_000])
        #expect(poller.poll(times: 33, delay: 30).firstIndex(of: 30) == 32)
        #expect(poller.poll(times: 2_000, delay: 30, pause: 4_000).filter { $0 > 0 }.count == 3)
    }
}
