import Basics
import RaftCore
import Records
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
                return note(try await link.ask(CrashExchange(records: own), of: node, timeout: .seconds(5)), of: node)
            } catch {
                // The request stream may not be connected yet.
                try? await Task.sleep(for: .milliseconds(250))
            }
        }
    }
}

/// The sender's crash records. The answer has the receiver's, in the form of a whole request.
struct CrashExchange: PeerRequest {
    static let kind: UInt8 = 5

    let records: [CrashRecord]

    func write(to writer: inout ByteWriter) {
        writer.write(UInt64(records.count))
        for record in records {
            writer.write(record.group)
            record.mark.write(to: &writer)
            writer.write(record.times)
        }
    }

    func write(answer: [CrashRecord], to writer: inout ByteWriter) {
        writer.append(contentsOf: CrashExchange(records: answer).encoded())
    }

    func answer(from reader: inout ByteReader) throws -> [CrashRecord] {
        try CrashExchange(decoding: reader.rest()).records
    }
}

extension CrashExchange {
    init(from reader: inout ByteReader, group: GroupID) throws {
        records = try reader.list {
            CrashRecord(group: try $0.group(), mark: try ExecutionMark(from: &$0), times: try $0.byte())
        }
    }
}
