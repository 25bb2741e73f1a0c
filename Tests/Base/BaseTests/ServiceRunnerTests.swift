import Synchronization
import System
import Testing

@Suite struct ServiceRunnerTests {
    private struct Failure: Error {}

    private struct Step: Service {
        let body: @Sendable () async throws -> Void

        func run() async throws { try await body() }
    }

    private final class Notes: Sendable {
        private let list = Mutex<[String]>([])

        var all: [String] { list.withLock { $0 } }

        func add(_ note: String) { list.withLock { $0.append(note) } }
    }

    /// Notices only the request to stop, not a cancellation.
    private static func stubborn(_ name: String, _ notes: Notes) -> Step {
        Step {
            let (stream, continuation) = AsyncStream<Never>.makeStream()
            let waiting = Task { for await _ in stream {} }
            await withStopHandler {
                await waiting.value
            } onStop: {
                notes.add("\(name) is asked")
                continuation.finish()
            }
            notes.add("\(name) ends")
        }
    }

    @Test func `services stop one at a time, the last one first`() async throws {
        let notes = Notes()
        let runner = ServiceRunner(["a", "b", "c"].map { Self.stubborn($0, notes) })

        async let running: Void = runner.run()
        runner.stop()
        try await running

        #expect(notes.all == ["c is asked", "c ends", "b is asked", "b ends", "a is asked", "a ends"])
    }

    @Test func `a stop before the start is not lost, and reaches child tasks`() async throws {
        let notes = Notes()
        let polling = Step {
            try await untilStopRequested {
                defer { notes.add("cancelled") }
                try await Task.sleep(for: .seconds(3_600))
            }
        }
        let runner = ServiceRunner([Step { try await stopRequested() }, polling])

        runner.stop()
        try await runner.run()

        #expect(notes.all == ["cancelled"])
    }

    @Test func `a failure ends the other services, and is thrown`() async {
        let notes = Notes()
        let runner = ServiceRunner([Self.stubborn("a", notes), Step { throw Failure() }])

        await #expect(throws: Failure.self) { try await runner.run() }

        #expect(notes.all == ["a is asked", "a ends"])
    }

    @Test func `a service that returns by itself is a failure`() async {
        let runner = ServiceRunner([Step { try await stopRequested() }, Step {}])

        await #expect(throws: ServiceRunner.EarlyEnd.self) { try await runner.run() }
    }

    @Test func `a cancellation ends all services`() async {
        let notes = Notes()
        let running = Task { try await ServiceRunner([Self.stubborn("a", notes)]).run() }

        running.cancel()

        await #expect(throws: CancellationError.self) { try await running.value }
        #expect(notes.all == ["a is asked", "a ends"])
    }

    @Test func `a handler is not called after its operation`() async throws {
        let notes = Notes()
        let (stream, continuation) = AsyncStream<Never>.makeStream()
        let service = Step {
            await withStopHandler({}, onStop: { notes.add("called") })
            continuation.finish()
            try await stopRequested()
        }
        let runner = ServiceRunner([service])

        async let running: Void = runner.run()
        for await _ in stream {}
        runner.stop()
        try await running

        #expect(notes.all == [])
    }
}
