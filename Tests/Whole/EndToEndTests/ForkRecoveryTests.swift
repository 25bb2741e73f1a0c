import Basics
import JSON
import ProcessKit
import RaftCore
import RaftLog
import Testing

@testable import Node

/// Recovery from a node that has met the other side of a fork.
@Suite(.timeLimit(.minutes(10))) struct ForkRecoveryTests {
    /// Leaves a stopped node as if group 1 had taken an entry of the other history before group 0 noticed the fork.
    private static func fork(_ node: TestServer, isCommitted: Bool) throws {
        let log = try NodeBase.openLog(DataFolder(path: node.data)) { Issue.record("\($0)") }
        defer { log.close() }
        let status = try log.status(of: 1)
        let own = try log.entries(of: 1, from: status.snapshot.index.next, through: status.lastIndex, maxBytes: .max)
        // A batch that is repeated later is well-formed, but continues another chain.
        let batch = try #require(own.max { $0.payload.count < $1.payload.count })
        let foreign = LogEntry(term: status.lastTerm, index: status.lastIndex.next, payload: batch.payload)
        var hardState = status.hardState
        if isCommitted { hardState.commit = foreign.index }
        try log.append(LogWrite(group: 1, incarnation: status.incarnation, hardState: hardState, entries: [foreign]))
        let fault = RaftFault.forked(committed: EntryID(term: 2, index: 8), leader: NodeID(3))
        try #require(OldCopy(fault, group: .cluster)).keep(in: node.data)
    }

    @Test func `entries of the other history are left out, whether or not the node has tried them`() async throws {
        try await TestCluster.with(spares: 2) { cluster in
            try await cluster.start(1, 2, 3)
            try await cluster[1].deploy(Locations.example("one-task"))
            let key = try await cluster[1].create("one-task")
            for node in 1...2 { #expect(try await cluster[node].instanceState(key) == "ACTIVE") }
            for node in 1...3 { try await cluster[node].stop() }

            for node in 1...2 {
                let survivor = cluster[node]
                let recovered = cluster[node + 3]
                try Self.fork(survivor, isCommitted: node == 1)
                let id = try DataFolder(path: survivor.data).identity.clusterID
                let folders = ["--from", survivor.data, "--data", recovered.data]
                let result = try await run([Locations.binary, "recover"] + folders + ["--wait", "1", "--confirm", id])
                #expect(result.isSuccess && result.output.contains("group 1 goes on with entries of"), "\(result)")
                try await recovered.start()
                let instances = try await recovered.search("process-instances", "{}")
                #expect(instances.map { $0.text("processInstanceKey") } == [key])
            }
        }
    }
}
