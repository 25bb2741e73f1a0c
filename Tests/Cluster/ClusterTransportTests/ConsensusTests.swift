import Basics
import RaftCore
import Testing

@testable import ClusterTransport

@Suite(.timeLimit(.minutes(10))) struct ConsensusTests {
    @Test func `two nodes exchange messages over mutual TLS`() async throws {
        let authority = try TestAuthority.shared.get()
        let (first, second) = (try TestNode(1, authority), try TestNode(2, authority))
        await TestNode.connect(first, second)
        let entries = [
            LogEntry(term: Term(1), index: LogIndex(5), payload: [1, 2, 3]),
            LogEntry(term: Term(1), index: LogIndex(6), payload: [UInt8](repeating: 9, count: 4 << 20)),
        ]
        let append = first.message(
            to: 2,
            .appendRequest(
                AppendRequest(
                    previous: EntryID(term: Term(1), index: LogIndex(4)),
                    commit: LogIndex(3),
                    entries: entries
                )
            )
        )

        first.transport.send([append, first.message(to: 2)])
        second.transport.send([second.message(to: 1, .heartbeat(Heartbeat(commit: LogIndex(2))))])

        await second.recorder.waitForMessages(2)
        await first.recorder.waitForMessages(1)
        #expect(Recorder.messages(second.recorder.events) == [append, first.message(to: 2)])
        #expect(
            Recorder.messages(first.recorder.events)
                == [second.message(to: 1, .heartbeat(Heartbeat(commit: LogIndex(2))))]
        )
        await first.transport.stop()
        await second.transport.stop()
    }

    @Test func `heartbeats and small requests pass large frames that are stuck`() async throws {
        let authority = try TestAuthority.shared.get()
        let first = try TestNode(1, authority)
        let second = try TestNode(2, authority) { $0.processID = 77 }
        first.transport.setPeers([second.node: second.address])
        await first.waitForStreams(to: 2)
        // These stand in for the connections that the second node dials, and are not read.
        var stuck: [RawPeer] = []
        for stream in [StreamKind.consensus, .requests] {
            let peer = try RawPeer(to: first)
            try await peer.secure(authority.ordinaryCertificates(of: 2), 2, of: authority)
            _ = try await peer.greet(as: 2, of: authority, stream: stream, process: 77)
            await first.recorder.waitForLog("debug Stream accepted", "peer.stream=\(stream)")
            stuck.append(peer)
        }
        let payload = [UInt8](repeating: 9, count: 1 << 20)
        let entry = LogEntry(term: Term(1), index: LogIndex(1), payload: payload)
        let request = AppendRequest(previous: EntryID(), commit: .zero, entries: [entry])
        let heartbeat = first.message(to: 2, .heartbeat(Heartbeat(commit: .zero)))

        first.transport.send([first.message(to: 2, .appendRequest(request)), heartbeat])
        first.transport.ask(payload, of: second.node, timeout: .seconds(600), as: RequestTicket()) { _ in }

        #expect(try await first.transport.request([1], to: second.node, timeout: .seconds(600)) == [1])
        await second.recorder.waitForMessages(1)
        #expect(Recorder.messages(second.recorder.events) == [heartbeat])
        guard case .request? = try await stuck[1].receive() else {
            Issue.record("The large request has not taken the peer's own connection")
            return
        }
        await first.transport.stop()
        await second.transport.stop()
    }

    @Test func `messages of concurrent senders keep their order`() async throws {
        let authority = try TestAuthority.shared.get()
        let (first, second) = (try TestNode(1, authority), try TestNode(2, authority))
        await TestNode.connect(first, second)
        let (terms, count) = (UInt64(1)...4, UInt64(200))

        await withTaskGroup(of: Void.self) { senders in
            for term in terms {
                senders.addTask {
                    for index in 1...count {
                        let payload = [UInt8](repeating: 7, count: index % 20 == 0 ? 40_000 : 10)
                        let entry = LogEntry(term: Term(term), index: LogIndex(index + 1), payload: payload)
                        let previous = EntryID(term: Term(term), index: LogIndex(index))
                        let request = AppendRequest(previous: previous, commit: .zero, entries: [entry])
                        first.transport.send([first.message(to: 2, term: term, .appendRequest(request))])
                        await second.recorder.waitForMessages(Int(index) / 2)
                    }
                }
            }
        }
        await second.recorder.waitForMessages(terms.count * Int(count))

        for term in terms {
            let indexes = Recorder.messages(second.recorder.events).compactMap { message -> LogIndex? in
                guard message.term == Term(term), case .appendRequest(let request) = message.body else { return nil }
                return request.previous.index
            }
            #expect(indexes == (1...count).map { LogIndex($0) })
        }
        await first.transport.stop()
        await second.transport.stop()
    }
}
