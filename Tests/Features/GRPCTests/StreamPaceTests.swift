import Testing

@testable import GRPCGateway

@Suite struct StreamPaceTests {
    /// A worker with an endless backlog, which runs its jobs in order on so many threads. Times are in milliseconds.
    ///
    /// - Returns: the longest time from sending a job to its end, and when the last one ended.
    private static func run(jobs: Int, threads: Int, duration: Int, timeout: Int) -> (longest: Int, end: Int) {
        var pace = StreamPace(timeout: .milliseconds(timeout), most: 100)
        var freeAt = Array(repeating: 0, count: threads)
        var ends: [Int] = []
        var now = 0
        var longest = 0
        for number in 0..<jobs {
            while ends.count >= pace.limit(at: .milliseconds(now)) {
                now = ends.removeFirst()
                pace.noteFinish(at: .milliseconds(now))
            }
            let end = max(now, freeAt[number % threads]) + duration
            freeAt[number % threads] = end
            ends.append(end)
            longest = max(longest, end - now)
        }
        return (longest, ends.last ?? 0)
    }

    @Test(arguments: [1, 3, 32], [10, 250, 1_000, 3_900])
    func `every job ends in time`(threads: Int, duration: Int) {
        for timeout in [8_000, 60_000] {
            #expect(Self.run(jobs: 300, threads: threads, duration: duration, timeout: timeout).longest <= timeout)
        }
    }

    @Test func `all threads are busy after a few rounds`() {
        #expect(Self.run(jobs: 640, threads: 32, duration: 1_000, timeout: 60_000).end <= 25_000)
    }

    @Test func `the limit has a ceiling, and falls when the worker stalls`() {
        var pace = StreamPace(timeout: .seconds(60), most: 10)
        #expect(pace.limit(at: .zero) == 4)
        // Completions over REST become known late, and in any order.
        for second in (1...20).reversed() { pace.noteFinish(at: .seconds(second)) }

        #expect([20, 45, 90].map { pace.limit(at: .seconds($0)) } == [10, 6, 4])
    }

    @Test func `timeouts lower the first window until the worker shows its pace again`() {
        var pace = StreamPace(timeout: .seconds(60), most: 100)
        for _ in 0..<9 { pace.noteTimeout() }
        #expect(pace.limit(at: .zero) == 1)

        for _ in 0..<9 { pace.noteFinish(at: .zero) }
        #expect([1, 90].map { pace.limit(at: .seconds($0)) } == [9, 4])
    }
}
