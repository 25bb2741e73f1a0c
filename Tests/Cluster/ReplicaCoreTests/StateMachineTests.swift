import Basics
import PlainState
import RaftCore
import Records
import StateMachine
import Testing

@testable import ReplicaCore

/// A replica drives any state machine: here one that no module of the server has to do with.
@Suite struct StateMachineTests {
    /// A replica that is the whole group; its log is durable at once unless it is held back.
    private final class Group {
        let state: PlainState
        let storage = MemoryStorage(voters: [NodeID(1)])
        let replica: Replica
        var time: WallTime = 1_000
        var answers: [String: RequestOutcome] = [:]
        var isHeld = false
        private var work: [StorageAppend] = []

        init() throws {
            state = PlainState()
            var configuration = RaftConfiguration(id: NodeID(1), group: GroupID(7))
            configuration.asynchronousStorageWrites = true
            replica = try Replica(
                raft: RaftNode(configuration: configuration, storage: storage),
                state: state,
                machine: GroupMachine(group: 7, catalogue: Catalogue([.storeroom]), runtimes: [Storeroom()]),
                marker: NoExecutionMarker()
            )
            replica.campaignAlone()
            try step([])
        }

        func step(_ first: [ReplicaInput]) throws {
            var inputs = first
            repeat {
                let actions = try replica.step(inputs, time: time)
                inputs = []
                for action in actions {
                    switch action {
                    case .persist(let append): work.append(append)
                    case .answer(.client(_, let key), let outcome): answers[key] = outcome
                    default: break
                    }
                }
                guard !isHeld else { continue }
                for append in work {
                    if let hardState = append.hardState { storage.set(hardState) }
                    storage.append(append.entries)
                }
                inputs = work.map { .persisted($0) }
                work = []
            } while !inputs.isEmpty || replica.hasWorkLeft
        }

        func submission(
            _ key: String,
            _ command: some CommandKind,
            by requester: Requester = Requester(),
            waitsFor: Int64? = nil
        ) -> ReplicaInput {
            let request = RequestedCommand(id: .client(key), command: Command(command, by: requester))
            return .submitted(SubmittedRequest(request: request, waitsUntil: waitsFor.map { time + $0 }))
        }

        var articles: [String] {
            get throws { try state.rows(Article.self).scan(limit: 9).map(\.name) }
        }
    }

    private static let taken = RequestOutcome.answered(.content(Taken(isThere: true)))
    private static let nothing = RequestOutcome.answered(.content(Taken(isThere: false)))

    @Test func `commands of one batch see each other and are answered when it is committed`() throws {
        let group = try Group()
        group.isHeld = true
        try group.step([
            group.submission("a", Store(article: "apple")), group.submission("b", Store(article: "apple")),
            group.submission("c", Take(article: "apple")), group.submission("d", Store(article: "pear")),
        ])
        #expect(group.answers.isEmpty)

        group.isHeld = false
        try group.step([])

        #expect(group.replica.statistics.batches == 1)
        #expect(group.answers["a"] == .answered(.made(key: Key(group: 7, counter: 1), tenantID: defaultTenantID)))
        guard case .answered(.rejected(let rejection)) = group.answers["b"] else { throw Unexpected() }
        #expect(rejection.code == .alreadyExists)
        #expect(group.answers["c"] == Self.taken)
        #expect(try group.articles == ["pear"])
    }

    private struct Unexpected: Error {}

    @Test func `who asks for a command is in the log, with what it did`() throws {
        let group = try Group()
        let ada = Requester(subject: "ada", tenantID: "shop")
        try group.step([
            group.submission("a", Store(article: "apple")), group.submission("b", Store(article: "pear"), by: ada),
            group.submission("c", Take(article: "apple")), group.submission("d", Take(article: "pear"), by: ada),
            group.submission("e", Take(article: "pear"), by: ada),
        ])

        var events: [Event] = []
        for entry in group.storage.log where !entry.payload.isEmpty && !MarkerEntry.isMarker(entry.payload) {
            try BatchEntry.decode(entry.payload, by: Catalogue([.storeroom])) { events.append($0) }
        }

        // The last one found nothing, and nothing of it is in the log.
        let found = events.enumerated().compactMap { place, event in
            event.as(CommandExecuted.self).map { (place: place, event: $0) }
        }
        #expect(found.map(\.event.subject) == ["ada", "ada"])
        #expect(found.map(\.event.tenantID) == ["shop", "shop"])
        #expect(found.map(\.event.command) == [Int64(Store.number), Int64(Take.number)])
        let own = found.map { events[($0.place - Int($0.event.events))..<$0.place].map(\.number) }
        #expect(own == [[ArticleStored.number, RequestAnswered.number], [ArticleGone.number]])
    }

    @Test func `a refused command leaves nothing of what it had done`() throws {
        let group = try Group()
        try group.step([
            group.submission("a", Store(article: "apple")), group.submission("b", Swap(brought: "nut", wanted: "fig")),
            group.submission("c", Swap(brought: "nut", wanted: "apple")),
        ])

        guard case .answered(.rejected(let rejection)) = group.answers["b"] else { throw Unexpected() }
        #expect(rejection.code == .notFound)
        #expect(group.answers["c"] == .done)
        #expect(try group.articles == ["nut"])
    }

    @Test func `nothing comes between a rejected internal command and its replacement`() throws {
        let group = try Group()
        try group.step(["apple", "nut", "pear"].map { group.submission($0, Store(article: $0)) })
        try group.step([
            .scheduled(InternalCommand(ThrowAway(name: "fig", substitute: "apple"))),
            .scheduled(InternalCommand(ThrowAway(name: "apple", substitute: "pear"))),
        ])

        #expect(try group.articles == ["nut"])
    }

    @Test func `a request that finds nothing waits until there is something, or until its time is over`() throws {
        let group = try Group()
        try group.step([
            group.submission("a", Take(article: "apple"), waitsFor: 500),
            group.submission("b", Take(article: "apple"), waitsFor: 500),
            group.submission("c", Take(article: "apple")),
        ])
        #expect(group.answers == ["c": Self.nothing])
        #expect(group.replica.parkedRequests == 2)

        try group.step([group.submission("d", Store(article: "apple"))])
        #expect(group.answers["a"] == Self.taken)
        #expect(group.answers["b"] == nil)

        group.time = group.time + 500
        try group.step([])
        #expect(group.answers["b"] == Self.nothing)
    }

    @Test func `what is due is done in its time, without anybody asking`() throws {
        let group = try Group()
        try group.step([
            group.submission("a", Store(article: "fish", goodFor: 100)),
            group.submission("b", Store(article: "salt", goodFor: 5_000)),
        ])
        group.time = group.time + 99
        try group.step([])
        #expect(try group.articles == ["fish", "salt"])
        #expect(group.replica.wakeTime.map { $0 <= group.time + 1 } ?? false)

        group.time = group.time + 1
        try group.step([])

        #expect(try group.articles == ["salt"])
    }

    @Test func `a request that is repeated gets its first answer, and what ended processes is refused`() throws {
        let group = try Group()
        try group.step([group.submission("a", Store(article: "apple"))])
        let first = group.answers.removeValue(forKey: "a")
        let replay = try group.replica.step([group.submission("a", Store(article: "apple"))], time: group.time)
        let again = replay.compactMap { if case .answerAgain(_, let answer) = $0 { answer } else { nil } }
        #expect(again.map { .answered($0) } == [first])

        let poison = RequestedCommand(id: .client("b"), command: Command(Store(article: "plutonium")))
        try group.step([.poisoned(ExecutionMark(.client(poison)), reason: "It crashed.")])
        try group.step([
            group.submission("b", Store(article: "plutonium")), group.submission("c", Store(article: "tin")),
        ])

        guard case .answered(.rejected(let rejection)) = group.answers["b"] else { throw Unexpected() }
        #expect(rejection.reason.contains("this article 'plutonium' is quarantined"))
        #expect(try group.articles == ["apple", "tin"])
    }
}
