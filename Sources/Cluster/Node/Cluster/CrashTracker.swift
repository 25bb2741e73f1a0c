import Identifiers
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Synchronization

/// Keeps `CrashMarks`, and lets the nodes tell each other what has ended their processes.
final class CrashTracker: Sendable {
    private let marks: Mutex<CrashMarks>
    private let file: CrashFile
    /// Tells the replica of a group.
    private let report: @Sendable (_ group: GroupID, ReplicaInput) -> Void

    init(file: CrashFile, report: @escaping @Sendable (_ group: GroupID, ReplicaInput) -> Void) {
        self.file = file
        self.report = report
        marks = Mutex(CrashMarks(own: file.takeCrashes()))
    }

    /// What has ended this node's process.
    var own: [CrashRecord] { marks.withLock { $0.own } }

    /// Takes note of what has ended the process of another node.
    func note(_ records: [CrashRecord], of node: NodeID) {
        marks.withLock { $0.note(records, of: node) }
        reportGuilty()
    }

    /// Has replicas quarantine what ended processes too often.
    func reportGuilty() {
        for (group, input) in marks.withLock({ $0.takeGuilty() }) { report(group, input) }
    }

    /// It is quarantined by a committed event, or gone: it is to blame for nothing any more.
    func settle(_ mark: ExecutionMark, group: GroupID) {
        file.forget(group, mark)
        marks.withLock { $0.settle(mark, group: group) }
    }

    /// Tells another node, and hears from it.
    func exchange(with node: NodeID, over link: ClusterLink) async {
        for _ in 0..<20 {
            do {
                let question = ForwardedRequest.crashes(own).encoded()
                let answer = try await link.request(question, to: node, timeout: .seconds(5))
                let decoded = try ForwardedRequest(decoding: answer, by: link.schema.catalogue)
                if case .crashes(let records) = decoded { note(records, of: node) }
                return
            } catch {
                // The stream for requests may not stand yet.
                try? await Task.sleep(for: .milliseconds(250))
            }
        }
    }
}
