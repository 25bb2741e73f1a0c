import Basics
import Gateway
import HTTPAPI
import Node
import ProcessEngine
import Records
import StateMachine
import Synchronization
import System

/// Cancels a batch operation whose creator has lost the permission for it. Its group knows nothing of identities, so
/// the node that leads that group looks.
final class BatchSupervisor: Sendable {
    private static let pause = Duration.milliseconds(250)

    private let node: NodeContext
    private let gate = Mutex<(any Gate)?>(nil)
    /// Empty while this node does not lead.
    private let mandates = Mutex<[BatchMandate]>([])
    private let changes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(_ node: NodeContext) { self.node = node }

    func start(with gate: (any Gate)?) { self.gate.withLock { $0 = gate } }

    func observer(of group: GroupID) -> (any StateObserver)? {
        group == EngineGroups.instances ? MandateObserver(self) : nil
    }

    fileprivate func supervise(_ all: [BatchMandate]) {
        mandates.withLock { $0 = all }
        changes.continuation.yield()
    }

    func run() async {
        for await _ in changes.stream {
            var seen: Set<Key> = []
            await waitUntil(pause: Self.pause) {
                let open = mandates.withLock { $0 }
                if open.isEmpty || Task.isCancelled { return true }
                for mandate in open where await isOver(mandate, seen: &seen) {
                    mandates.withLock { $0.removeAll { $0.key == mandate.key } }
                }
                return false
            }
        }
        gate.withLock { $0 = nil }
    }

    /// - Parameter seen: the operations that were found before. The others may not be committed yet.
    private func isOver(_ mandate: BatchMandate, seen: inout Set<Key>) async -> Bool {
        let view = View.batchOperation
        do {
            guard let row = try await node.queries.row(view, key: mandate.key, consistency: .stale) else {
                return seen.contains(mandate.key)
            }
            seen.insert(mandate.key)
            guard row.values[view.position("endDate")] == .null else { return true }
        } catch {
            return false
        }
        guard let present = await gate.withLock({ $0 })?.presentAccess(of: mandate.saved), !mandate.holds(with: present)
        else { return false }
        let cancel = Command.controlBatchOperation(mandate.key, .cancel)
        guard await node.commands.submit(cancel, options: RequestOptions()) == .done else { return false }
        node.logger.warning(
            "a batch operation was cancelled, because its creator has lost the permission for it",
            metadata: ["key": "\(mandate.key)", "user": "\(mandate.saved.subject)"]
        )
        return true
    }
}

/// Reads the operations again when this node begins to lead, and when one was created.
private final class MandateObserver: StateObserver {
    private let supervisor: BatchSupervisor
    private var term: Term?
    private var index = LogIndex.zero
    private var newest: Key?

    init(_ supervisor: BatchSupervisor) { self.supervisor = supervisor }

    /// The replica has moved to another node.
    deinit { supervisor.supervise([]) }

    func observe(_ replica: ObservedReplica) {
        if replica.ledTerm != term {
            (term, index, newest) = (replica.ledTerm, .zero, nil)
            supervisor.supervise([])
        }
        guard term != nil, replica.appliedIndex != index else { return }
        index = replica.appliedIndex
        // A state that cannot be read is tried again at the next entry.
        guard let key = try? BatchMandate.newestKey(in: replica.state), key != newest,
            let all = try? BatchMandate.all(in: replica.state)
        else { return }
        newest = key
        supervisor.supervise(all)
    }
}
