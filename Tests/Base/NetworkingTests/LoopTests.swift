import Dispatch
import Networking
import Testing

@Suite(.timeLimit(.minutes(2))) struct LoopTests {
    @Test func `deferred work follows the queued jobs`() async throws {
        let (loop, order) = (EventLoop.next(), Mailbox<Int>())
        loop.execute {
            loop.later { order.put(3) }
            loop.execute { order.put(2) }
            order.put(1)
        }
        for number in 1...3 { #expect(try await order.next() == number) }
    }

    @Test func `a timer is not early after a long job, and a cancelled one never fires`() async throws {
        let (loop, waited) = (EventLoop.next(), Mailbox<Duration>())
        loop.execute {
            let busyUntil = ContinuousClock.now + .milliseconds(5)
            while .now < busyUntil {}
            for delay in [Duration.zero, .milliseconds(1)] { loop.after(delay) { waited.put(.zero) }.cancel() }
            let start = ContinuousClock.now
            loop.after(.microseconds(3_500)) { waited.put(.now - start) }
        }
        #expect(try await waited.next() >= .microseconds(3_500))
    }

    @Test func `cancelling a finished timer does not affect the next, and a loop stops after both`() async throws {
        let (loop, fired) = (try EventLoop(name: "own"), Mailbox<Int>())
        loop.execute {
            let first = loop.after(.milliseconds(1)) { fired.put(1) }
            first.cancel()
            loop.after(.milliseconds(1)) {
                fired.put(2)
                loop.after(.milliseconds(1)) { fired.put(3) }
                first.cancel()
                loop.stop()
            }
            first.cancel()
        }
        loop.start()
        for number in 2...3 { #expect(try await fired.next() == number) }
    }

    @Test func `a task stays on its loop, and cannot starve timers`() async throws {
        let loop = EventLoop.next()
        let busy = Task(executorPreference: loop) {
            while !Task.isCancelled, loop.isCurrent { await Task.yield() }
            return loop.isCurrent
        }
        await loop.settle()
        busy.cancel()
        #expect(await busy.value)
    }

    @Test func `a loop of one's own runs the jobs that it has taken, and no others`() async throws {
        let (loop, offers) = (try EventLoop(name: "own"), Mailbox<Bool>())
        loop.execute { loop.stop() }
        loop.execute { offers.put(loop.offer {}) }
        loop.start()
        #expect(try await !offers.next())
    }

    @Test func `a pool skips cancelled work, and finishes what has started before it shuts down`() async throws {
        let (pool, gate, steps) = (BlockingPool(threads: 1, name: "test"), DispatchSemaphore(value: 0), Mailbox<Int>())
        pool.submit {
            gate.wait()
            steps.put(1)
        }
        let skipped = Task { try await pool.run { steps.put(0) } }
        skipped.cancel()
        gate.signal()
        await #expect(throws: CancellationError.self) { try await skipped.value }
        #expect(try await pool.run { 7 } == 7)

        pool.submit { steps.put(2) }
        await pool.shutDown()
        steps.put(3)

        for number in 1...3 { #expect(try await steps.next() == number) }
        await #expect(throws: CancellationError.self) { try await pool.run {} }
    }
}
