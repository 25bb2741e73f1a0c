import Basics
import StateStore
import Synchronization
import System

/// Gives the node's services a short time to catch up before history is deleted. Concurrent requests share a round.
///
/// Otherwise a server that was switched off, or whose clock has jumped, would delete events before anything reads them.
final class ExpiryGate: Sendable {
    /// A reader that is stuck must not hold up all deletion.
    private static let patience = Duration.seconds(30)

    private struct State {
        var started = 0
        var finished = 0
        var task: Task<Void, Never>?
        var services: [any NodeService] = []
    }

    private let state = Mutex(State())
    private let requests = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    func start(_ services: [any NodeService]) {
        let task = Task {
            for await _ in requests.stream {
                state.withLock { $0.started += 1 }
                await Self.prepare(services)
                if !Task.isCancelled { state.withLock { $0.finished = $0.started } }
            }
        }
        state.withLock { ($0.task, $0.services) = (task, services) }
    }

    func stop() {
        state.withLock { $0.task.take() }?.cancel()
        state.withLock { $0.services = [] }
    }

    /// Empty while they do not run.
    var services: [any NodeService] { state.withLock { $0.services } }

    /// Tells all services that these instances are about to be overwritten, and repeats that until each has succeeded.
    ///
    /// - Returns: false if the task was cancelled.
    func announce(_ deletions: [Deletion]) async -> Bool {
        await waitUntil(pause: .seconds(1)) {
            let services = self.services
            for service in services { guard (try? await service.prepare(for: deletions)) != nil else { return false } }
            return !services.isEmpty && !Task.isCancelled
        }
    }

    /// From which time on some service has not read a group's events; nil if all are done.
    func unreadSince(in group: GroupID) -> GroupTime? {
        // Stopped services cannot tell.
        guard let services = state.withLock({ $0.task == nil ? nil : $0.services }) else { return 0 }
        return services.compactMap { $0.unreadSince(in: group) }.min()
    }

    /// - Returns: the number of a round that begins after this call.
    func request() -> Int {
        let round = state.withLock { $0.started + 1 }
        requests.continuation.yield()
        return round
    }

    func hasFinished(_ round: Int) -> Bool { state.withLock { $0.finished >= round } }

    private static func prepare(_ services: [any NodeService]) async {
        await withTaskGroup(of: Void.self) { race in
            race.addTask { try? await Task.sleep(for: patience) }
            race.addTask {
                await withDiscardingTaskGroup { tasks in
                    for service in services { tasks.addTask { await service.prepareForExpiry() } }
                }
            }
            await race.next()
            race.cancelAll()
        }
    }
}
