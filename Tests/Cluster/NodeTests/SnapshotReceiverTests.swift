import Basics
import Foundation
import ProcessEngine
import RaftCore
import ReplicaCore
import SQLite
import StateStore
import Synchronization
import System
import TestCatalogue
import Testing

@testable import Node

/// Nodes that serve the files of snapshots, and break off as told.
private final class Senders: Sendable {
    struct Asked: Hashable, Sendable {
        var node: UInt64
        var file: String
        var offset: UInt64
    }

    private struct State {
        var asked: [Asked] = []
        var declined: [UInt64] = []
        /// By node: how many bytes of a file it sends before it is gone; nil for all.
        var limits: [UInt64: Int] = [:]
        /// How many bytes of each file are made.
        var madeBytes = Int.max
    }

    private let state = Mutex(State())
    private let files: Mutex<[String: [UInt8]]>
    /// Called before a file is sent.
    private let onAsked: @Sendable (Asked) async -> Void

    /// - Parameter files: by `SNAPSHOT/NAME`.
    init(_ files: [String: [UInt8]], onAsked: @escaping @Sendable (Asked) async -> Void = { _ in }) {
        self.files = Mutex(files)
        self.onAsked = onAsked
    }

    func breakOff(_ node: UInt64, after bytes: Int?) { state.withLock { $0.limits[node] = bytes } }

    func make(_ bytes: Int) { state.withLock { $0.madeBytes = bytes } }

    func replace(_ file: String, by contents: [UInt8]) { files.withLock { $0[file] = contents } }

    var asked: [Asked] { state.withLock { $0.asked } }
    var declined: [UInt64] { state.withLock { $0.declined } }

    func makeReceiver(onChecked: @escaping @Sendable () -> Void = {}) -> SnapshotReceiver {
        SnapshotReceiver(
            schema: .installed,
            clock: NodeClock(),
            logger: .silent,
            download: { [self] file, snapshot, node, offset, onPiece in
                let asked = Asked(node: node.rawValue, file: file, offset: offset)
                await onAsked(asked)
                let (limit, made) = state.withLock { state in
                    state.asked.append(asked)
                    return (state.limits[node.rawValue], state.madeBytes)
                }
                guard let bytes = files.withLock({ $0["\(snapshot)/\(file)"] })?.prefix(made) else {
                    throw NodeFailure("no such file")
                }
                let end = min(bytes.count, limit ?? bytes.count)
                if Int(offset) < end { try onPiece(Array(bytes[Int(offset)..<end])) }
                if end < bytes.count { throw NodeFailure("the connection broke") }
            },
            check: { _, _, _ in onChecked() },
            decline: { [self] _, leader in state.withLock { $0.declined.append(leader.rawValue) } }
        )
    }
}

/// Stands for the thread of a group.
private final class Sleeper: GroupWaker {
    let isWoken = DispatchSemaphore(value: 0)

    func wake(_ groups: [GroupID]) { isWoken.signal() }
}

/// A replica's mailbox, and a folder for what arrives.
private struct Receiving {
    let runner = GroupRunner(
        group: 1,
        node: NodeID(1),
        link: nil,
        clock: NodeClock(),
        logger: .silent
    )
    let folder = "\(FileManager.default.temporaryDirectory.path)/thalweg-test-\(UUID().uuidString)"

    /// Waits for the next message that the replica is given.
    func next() async -> RaftMessage? {
        let runner = runner
        return await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                let sleeper = Sleeper()
                runner.mailbox.attach(sleeper)
                var inputs = runner.mailbox.takeArrived()
                if inputs.isEmpty, sleeper.isWoken.wait(timeout: .now() + 60) == .success {
                    inputs = runner.mailbox.takeArrived()
                }
                guard case .received(let message)? = inputs.first else { return continuation.resume(returning: nil) }
                continuation.resume(returning: message)
            }
        }
    }

    func know(term: Term, committed: LogIndex = .zero) {
        runner.view.withLock { snapshot in
            snapshot.term = term
            snapshot.commitIndex = committed
        }
    }

    var names: [String] { (try? FileManager.default.contentsOfDirectory(atPath: folder).sorted()) ?? [] }
}

private func offer(
    _ id: String,
    by node: UInt64,
    term: UInt64,
    index: UInt64,
    _ files: [(name: String, contents: [UInt8])]
) throws -> RaftMessage {
    let manifest = SnapshotManifest(
        group: 1,
        schemaLevel: 1,
        position: StatePosition(appliedIndex: LogIndex(index), appliedTerm: 1, time: 0, keyCounter: 0),
        membership: [],
        digest: StateDigest(),
        files: files.map { SnapshotFile(name: $0.name, contents: $0.contents) }
    )
    let metadata = SnapshotMetadata(index: LogIndex(index), term: Term(1), configuration: ClusterConfiguration())
    return RaftMessage(
        group: GroupID(1),
        incarnation: IncarnationID(1),
        from: NodeID(node),
        to: NodeID(2),
        term: Term(term),
        body: .snapshot(Snapshot(metadata: metadata, data: try SnapshotOffer(id: id, manifest: manifest).encoded()))
    )
}

/// What is announced of the snapshot that a message offers.
private func draft(of offer: RaftMessage) throws -> [UInt8] {
    guard case .snapshot(let snapshot) = offer.body else { return [] }
    var draft = try SnapshotOffer(decoding: snapshot.data)
    for place in draft.manifest.files.indices { draft.manifest.files[place].hash = ContentHash() }
    return try draft.encoded()
}

private let state = (name: "state.db", contents: [UInt8](repeating: 1, count: 900))
private let newer = (name: "state.db", contents: [UInt8](repeating: 2, count: 800))
private let history = (name: "history-0.db", contents: (0..<5_000).map { UInt8(truncatingIfNeeded: $0) })

private let both: [String: [UInt8]] = [
    "a/state.db": state.contents, "a/history-0.db": history.contents,
    "b/state.db": newer.contents, "b/history-0.db": history.contents,
]

@Suite(.timeLimit(.minutes(10))) struct SnapshotReceiverTests {
    @Test func `a snapshot is given to the replica once all of it is here`() async throws {
        let (senders, receiving) = (Senders(both), Receiving())
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let receiver = senders.makeReceiver()
        let message = try offer("a", by: 1, term: 1, index: 9, [state, history])
        receiving.know(term: 1)

        receiver.offered(message, to: receiving.runner, in: receiving.folder)

        #expect(await receiving.next() == message)
        #expect(receiver.take("b", group: 1) == nil)
        #expect(receiver.take("a", group: 1)?.path == receiving.folder)
        #expect(receiving.names == ["history-0.db", "state.db"])
        receiver.installed(group: 1)
        #expect(senders.declined.isEmpty)
    }

    @Test func `files are fetched together, and rows are checked while the history is on its way`() async throws {
        let receiving = Receiving()
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let (historyAsked, asking) = AsyncStream.makeStream(of: Void.self)
        let (rowsChecked, checking) = AsyncStream.makeStream(of: Void.self)
        // One after the other, in either order, these would wait for ever.
        let senders = Senders(both) { asked in
            if asked.file == "state.db" {
                for await _ in historyAsked { break }
            } else {
                asking.finish()
                for await _ in rowsChecked { break }
            }
        }
        let receiver = senders.makeReceiver(onChecked: { checking.finish() })
        let message = try offer("a", by: 1, term: 1, index: 9, [state, history])
        receiving.know(term: 1)

        receiver.offered(message, to: receiving.runner, in: receiving.folder)

        #expect(await receiving.next() == message)
        #expect(receiver.take("a", group: 1)?.path == receiving.folder)
    }

    @Test func `a leader that comes meanwhile has what was fetched taken in its name`() async throws {
        let receiving = Receiving()
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let (gate, opening) = AsyncStream.makeStream(of: Void.self)
        let senders = Senders(both) { asked in
            guard asked.file == "history-0.db" else { return }
            for await _ in gate { break }
        }
        let receiver = senders.makeReceiver()
        let first = try offer("a", by: 1, term: 1, index: 9, [state, history])
        let second = try offer("b", by: 3, term: 2, index: 12, [newer, history])
        receiver.offered(first, to: receiving.runner, in: receiving.folder)
        receiving.know(term: 2)
        receiver.offered(second, to: receiving.runner, in: receiving.folder)
        // The old leader repeats itself; nobody cares.
        receiver.offered(first, to: receiving.runner, in: receiving.folder)

        opening.yield()

        var expected = second
        expected.body = first.body
        #expect(await receiving.next() == expected)
        #expect(senders.asked.allSatisfy { $0.node == 1 && $0.offset == 0 } && senders.asked.count == 2)
        #expect(receiver.take("a", group: 1)?.path == receiving.folder)
        receiver.installed(group: 1)
        while senders.declined.isEmpty { await Task.yield() }
        #expect(senders.declined == [3])
    }

    @Test func `what is here waits for the next leader's offer, unless the replica gets there alone`() async throws {
        let (senders, receiving) = (Senders(both), Receiving())
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let receiver = senders.makeReceiver()
        let first = try offer("a", by: 1, term: 1, index: 9, [state, history])
        let second = try offer("b", by: 3, term: 2, index: 12, [newer, history])
        receiving.know(term: 1)
        receiver.offered(first, to: receiving.runner, in: receiving.folder)
        #expect(await receiving.next() == first)
        // The replica has taken no notice: another leader was there first.
        receiving.know(term: 2)
        for _ in 0..<5 { receiver.turned(receiving.runner) }

        receiver.offered(second, to: receiving.runner, in: receiving.folder)

        var expected = second
        expected.body = first.body
        #expect(await receiving.next() == expected)
        #expect(senders.asked.count == 2)
        receiving.know(term: 2, committed: 9)
        for _ in 0..<5 { receiver.turned(receiving.runner) }
        while FileManager.default.fileExists(atPath: receiving.folder) { await Task.yield() }
        #expect(receiver.take("a", group: 1) == nil)
    }

    @Test func `an offer that came while the replica looked at an older one is made use of`() async throws {
        let (senders, receiving) = (Senders(both), Receiving())
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let receiver = senders.makeReceiver()
        let first = try offer("a", by: 1, term: 1, index: 9, [state, history])
        let second = try offer("a", by: 1, term: 3, index: 9, [state, history])
        receiving.know(term: 1)
        receiver.offered(first, to: receiving.runner, in: receiving.folder)
        #expect(await receiving.next() == first)
        receiver.offered(second, to: receiving.runner, in: receiving.folder)

        for _ in 0..<5 { receiver.turned(receiving.runner) }

        #expect(await receiving.next() == second)
    }

    @Test func `the next sender goes on where the last one broke off, and what is not needed goes`() async throws {
        let (senders, receiving) = (Senders(both), Receiving())
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let receiver = senders.makeReceiver()
        senders.breakOff(1, after: 3_000)
        receiving.know(term: 1)
        receiver.offered(
            try offer("a", by: 1, term: 1, index: 9, [state, history]),
            to: receiving.runner,
            in: receiving.folder
        )
        while !senders.asked.contains(where: { $0.offset == 3_000 }) { await Task.yield() }
        let second = try offer("b", by: 3, term: 2, index: 12, [newer, history])

        receiver.offered(second, to: receiving.runner, in: receiving.folder)

        #expect(await receiving.next() == second)
        let later = senders.asked.filter { $0.node == 3 }.sorted { $0.file < $1.file }
        #expect(
            later == [
                .init(node: 3, file: "history-0.db", offset: 3_000), .init(node: 3, file: "state.db", offset: 0),
            ]
        )
        #expect(FileManager.default.contents(atPath: "\(receiving.folder)/history-0.db") == Data(history.contents))
        #expect(senders.declined.isEmpty)
    }

    @Test func `what was kept and is wrong is fetched once more`() async throws {
        let receiving = Receiving()
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let senders = Senders(both) { asked in
            // The disk forgets while the connection is away.
            guard asked.offset == 3_000, asked.node == 3 else { return }
            let path = "\(receiving.folder)/history-0.db"
            guard let handle = FileHandle(forWritingAtPath: path) else { return }
            try? handle.write(contentsOf: Data([9, 9, 9]))
            try? handle.close()
        }
        let receiver = senders.makeReceiver()
        senders.breakOff(1, after: 3_000)
        receiver.offered(
            try offer("a", by: 1, term: 1, index: 9, [state, history]),
            to: receiving.runner,
            in: receiving.folder
        )
        while !senders.asked.contains(where: { $0.offset == 3_000 }) { await Task.yield() }
        receiver.offered(
            try offer("b", by: 3, term: 2, index: 12, [newer, history]),
            to: receiving.runner,
            in: receiving.folder
        )

        #expect(await receiving.next() != nil)
        // Files are fetched together: only the requests for one of them have an order.
        let offsets = Dictionary(grouping: senders.asked.filter { $0.node == 3 }, by: \.file)
        #expect(offsets.mapValues { $0.map(\.offset) } == ["state.db": [0], "history-0.db": [3_000, 0]])
        #expect(FileManager.default.contents(atPath: "\(receiving.folder)/history-0.db") == Data(history.contents))
    }

    @Test func `a snapshot for which the disk has no room is declined before a byte is fetched`() async throws {
        let (senders, receiving) = (Senders(both), Receiving())
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        var message = try offer("a", by: 1, term: 1, index: 9, [state, history])
        guard case .snapshot(var snapshot) = message.body else { return }
        var manifest = try SnapshotOffer(decoding: snapshot.data).manifest
        manifest.files[1].byteCount = 1 << 60
        snapshot.data = try SnapshotOffer(id: "a", manifest: manifest).encoded()
        message.body = .snapshot(snapshot)

        senders.makeReceiver().offered(message, to: receiving.runner, in: receiving.folder)

        while senders.declined.isEmpty { try await Task.sleep(for: .milliseconds(20)) }
        #expect(senders.asked.isEmpty)
    }

    @Test func `what cannot be fetched is declined, and kept for the next offer of the same`() async throws {
        let (senders, receiving) = (Senders(both), Receiving())
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let receiver = senders.makeReceiver()
        senders.breakOff(1, after: 3_000)
        let message = try offer("a", by: 1, term: 1, index: 9, [state, history])
        receiver.offered(message, to: receiving.runner, in: receiving.folder)
        while senders.declined.isEmpty { await Task.yield() }
        senders.breakOff(1, after: nil)

        receiver.offered(message, to: receiving.runner, in: receiving.folder)

        #expect(await receiving.next() == message)
        #expect(senders.asked.filter { $0.file == "state.db" }.count == 1)
        #expect(senders.asked.last == .init(node: 1, file: "history-0.db", offset: 3_000))
    }
}

/// Snapshots that are fetched while they are made.
@Suite(.timeLimit(.minutes(10))) struct SnapshotPrefetchTests {
    private let receiving = Receiving()
    private let first: RaftMessage

    init() throws { first = try offer("a", by: 1, term: 1, index: 9, [state, history]) }

    /// A receiver that has fetched the first 2,000 bytes of each file of `first`, which is all that is made.
    private func begin(_ senders: Senders, onChecked: @escaping @Sendable () -> Void = {}) async throws
        -> SnapshotReceiver
    {
        let receiver = senders.makeReceiver(onChecked: onChecked)
        senders.make(2_000)
        receiver.announced(try draft(of: first), by: NodeID(1), to: receiving.runner, in: receiving.folder)
        while !senders.asked.contains(where: { $0.offset == 2_000 }) { try await Task.sleep(for: .milliseconds(1)) }
        return receiver
    }

    private func expectHere(_ files: (name: String, contents: [UInt8])...) {
        #expect(receiving.names == files.map(\.name).sorted())
        for file in files {
            #expect(FileManager.default.contents(atPath: "\(receiving.folder)/\(file.name)") == Data(file.contents))
        }
    }

    @Test func `files are fetched and rows are checked before the offer, and nothing is fetched twice`() async throws {
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let (senders, (checked, checking)) = (Senders(both), AsyncStream.makeStream(of: Void.self))
        let receiver = try await begin(senders) { checking.finish() }
        for await _ in checked {}
        #expect(receiver.take("a", group: 1) == nil)

        senders.make(.max)
        receiver.offered(first, to: receiving.runner, in: receiving.folder)

        #expect(await receiving.next() == first)
        #expect(senders.asked.count { $0.offset == 0 } == 2)
        expectHere(state, history)
        guard case .snapshot(let snapshot) = first.body else { return }
        #expect(
            receiver.take("a", group: 1)?.areRowsChecked(of: try SnapshotOffer(decoding: snapshot.data).manifest)
                == true
        )
    }

    @Test func `the offer of another snapshot ends the wait for files that do not grow`() async throws {
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let senders = Senders(both)
        let receiver = try await begin(senders)
        let second = try offer("b", by: 3, term: 2, index: 12, [newer])

        receiver.offered(second, to: receiving.runner, in: receiving.folder)

        #expect(await receiving.next() == second)
        expectHere(newer)
    }

    @Test(arguments: [4_000, 5_000, 6_000])
    func `a file that is made anew, with other bytes, is fetched anew`(size: Int) async throws {
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let remade = (name: history.name, contents: [UInt8](repeating: 7, count: size))
        let senders = Senders(both)
        let receiver = try await begin(senders)
        let message = try offer("a", by: 1, term: 1, index: 9, [state, remade])

        senders.replace("a/\(history.name)", by: remade.contents)
        senders.make(.max)
        receiver.offered(message, to: receiving.runner, in: receiving.folder)

        #expect(await receiving.next() == message)
        expectHere(state, remade)
    }

    @Test func `the files go when the replica gets there alone`() async throws {
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let receiver = try await begin(Senders(both))

        receiving.know(term: 1, committed: 9)
        receiver.turned(receiving.runner)

        while FileManager.default.fileExists(atPath: receiving.folder) { try await Task.sleep(for: .milliseconds(1)) }
    }

    @Test func `an announcement that comes after an offer leaves its files alone`() async throws {
        defer { try? FileManager.default.removeItem(atPath: receiving.folder) }
        let senders = Senders(both)
        let receiver = senders.makeReceiver()
        receiver.offered(first, to: receiving.runner, in: receiving.folder)

        receiver.announced(try draft(of: first), by: NodeID(1), to: receiving.runner, in: receiving.folder)

        #expect(await receiving.next() == first)
        #expect(senders.asked.count == 2)
        expectHere(state, history)
    }
}
