import Basics
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Synchronization

/// Holds the `CrashMarks`, and exchanges crash records with other nodes.
final class CrashTracker: Sendable {
    private let marks: Mutex<CrashMarks>
    private let file: CrashFile
    /// Delivers an input to a group's replica.
    private let report: @Sendable (_ group: GroupID, ReplicaInput) -> Void

    init(file: CrashFile, report: @escaping @Sendable (_ group: GroupID, ReplicaInput) -> Void) {
        self.file = file
        self.report = report
        marks = Mutex(CrashMarks(own: file.takeCrashes()))
    }

    /// This node's crash records.
    var own: [CrashRecord] { marks.withLock { $0.own } }

    /// Adds another node's crash records.
    func note(_ records: [CrashRecord], of node: NodeID) {
        marks.withLock { $0.note(records, of: node) }
        reportGuilty()
    }

    /// Asks replicas to quarantine items that have caused too many crashes.
    func reportGuilty() {
        for (group, input) in marks.withLock({ $0.takeGuilty() }) { report(group, input) }
    }

    /// Clears a mark once its quarantine is committed or its item is gone.
    func settle(_ mark: ExecutionMark, group: GroupID) {
        file.forget(group, mark)
        marks.withLock { $0.settle(mark, group: group) }
    }

    /// Exchanges crash records with a peer.
    func exchange(with node: NodeID, over link: ClusterLink) async {
        for _ in 0..<20 {
            do {
                let question = ForwardedRequest.crashes(own).encoded()
                let answer = try await link.request(question, to: node, timeout: .seconds(5))
                let decoded = try ForwardedRequest(decoding: answer, by: link.schema.catalogue)
                if case .crashes(let records) = decoded { note(records, of: node) }
                return
            } catch {
                // The request stream may not be connected yet.
                try? await Task.sleep(for: .milliseconds(250))
            }
        }
    }
}
