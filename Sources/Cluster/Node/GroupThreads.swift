import Basics
import Dispatch
import RaftCore
import RaftLog
import ReplicaCore
import Synchronization

/// The threads that a node's groups share (`docs/internals/node.md`), for stepping them, saving their states and
/// writing their histories. Threads are created on demand.
final class GroupThreads: Sendable {
    /// The tick offset of all groups, so that their heartbeats are sent together. It differs between nodes, because
    /// followers that tick at the same moment split their votes more often.
    let tickPhase = Int64.random(in: 0..<1_000)
    private let threads: [GroupThread]
    private let assignment: Mutex<ThreadAssignment>
    private let savers: [DispatchQueue]
    private let historians: [DispatchQueue]
    private let highest = Atomic<Int>(0)

    /// - Parameter count: how many threads step the groups of instances.
    init(count: Int, clock: NodeClock) {
        threads = (0...count).map { GroupThread(name: "group-\($0)", clock: clock) }
        assignment = Mutex(ThreadAssignment(sharedThreads: count))
        // These wait for the disk much of their time.
        savers = (0...max(4, count)).map { DispatchQueue(label: "state-\($0)") }
        historians = (0..<max(2, count)).map { DispatchQueue(label: "history-\($0)") }
    }

    /// No group with a greater number has ever run here.
    var highestGroup: Int { highest.load(ordering: .relaxed) }

    /// Call before starting a replica of the group.
    func expect(_ group: GroupID) { highest.max(Int(group.rawValue), ordering: .relaxed) }

    /// The serial queue for a group's saves and checkpoints. Group 0 has its own.
    func saver(of group: GroupID) -> DispatchQueue {
        savers[group.rawValue == 0 ? 0 : 1 + Int(group.rawValue) % (savers.count - 1)]
    }

    /// Writes the history of a group.
    func historian(of group: GroupID) -> DispatchQueue { historians[Int(group.rawValue) % historians.count] }

    /// Starts stepping a group. `log` and `send` must be the same for all groups.
    func add(_ loop: GroupLoop, log: any DurableLog, send: @escaping @Sendable ([RaftMessage]) -> Void) {
        threads[assignment.withLock { $0.assign(loop.group) }].add(loop, log: log, send: send)
    }

    /// For how long the thread of a group has stepped its groups; nil unless it runs here.
    func workedMilliseconds(of group: GroupID) -> Int64? {
        assignment.withLock { $0.thread(of: group) }.map { threads[$0].worked.load(ordering: .relaxed) }
    }

    /// Waits until no thread has the group any more.
    func remove(_ group: GroupID) {
        guard let number = assignment.withLock({ $0.release(group) }) else { return }
        threads[number].remove(group)
    }
}

/// Runs disk-bound work for many groups on a few threads, and waits for all of it. The first two items run alone: they
/// create the shared folders, and a node with one group of instances has no more.
///
/// - Returns: the values in the order of the items.
/// - Throws: the error of the first failed item. No further item starts after a failure.
@discardableResult
func mapGroups<Item: Sendable, Value: Sendable>(
    _ items: [Item],
    _ work: @escaping @Sendable (Item) throws -> Value
) throws -> [Value] {
    let first = try items.prefix(2).map(work)
    let rest = Array(items.dropFirst(2))
    let next = Atomic<Int>(0)
    let unknown: [Result<Value, any Error>?] = Array(repeating: nil, count: rest.count)
    let outcomes = Mutex(unknown)
    let finished = DispatchSemaphore(value: 0)
    let count = min(8, rest.count)
    for _ in 0..<count {
        startThread("groups-files") {
            while true {
                let place = next.add(1, ordering: .relaxed).oldValue
                guard place < rest.count else { break }
                let outcome = Result<Value, any Error> { try work(rest[place]) }
                outcomes.withLock { $0[place] = outcome }
                if case .failure = outcome { next.store(rest.count, ordering: .relaxed) }
            }
            finished.signal()
        }
    }
    for _ in 0..<count { finished.wait() }
    let done = outcomes.withLock { $0 }
    return try first + done.compactMap { try $0?.get() }
}
