package import Basics
package import EventStream
package import Gateway
package import Node
import StateMachine
import Synchronization
import System

/// Events that follow a cursor.
package struct EventBatch: Sendable {
    /// In order within each group, and otherwise by time.
    package var events: [CloudEvent] = []
    /// The position after the events, including those that were not selected.
    package var cursor: EventCursor
    /// Whether all groups were read to their end.
    package var isAtEnd = true
    /// Groups that could not be read this time. The cursor keeps its position in them.
    package var unavailableGroups: [GroupID] = []
}

/// Reads the event stream of all groups, on this node or not (`docs/internals/events.md`).
package final class EventReader: NodeService {
    package static let eventLimit = 10_000
    static let byteLimit = 4 << 20
    private static let groupsAtOnce = 16
    /// The polling interval of waiting readers. Under load it gives fewer, larger batches than a wake-up per commit.
    private static let pace = Duration.milliseconds(20)
    private static let patience = Duration.seconds(5)

    let clock: NodeClock
    let node: NodeContext
    let histories = Mutex<HistoryService?>(nil)
    private let groups: NodeGroups
    /// By the number of the group.
    private let streams: [PlacedStream]

    package init(_ node: NodeContext) {
        (self.node, clock, groups) = (node, node.clock, node.groups)
        streams = node.groups.possible.map { PlacedStream($0, node) }
    }

    var visibleStreams: ArraySlice<PlacedStream> { streams[...groups.instances.count] }

    package var groupIDs: [GroupID] { visibleStreams.map(\.runner.group) }

    // MARK: Cursors

    /// Waits a moment for the state of group 0.
    package func ancestry() async throws -> Ancestry {
        var ancestry: Ancestry?
        await waitUntil(pause: Self.pace, deadline: .now + Self.patience) {
            ancestry = streams[0].ancestry
            return ancestry != nil
        }
        guard let ancestry else { throw EventStreamError.unavailable("group 0 has not started on this node yet") }
        return ancestry
    }

    /// The same cursor in this cluster's history, which a restore may have changed.
    package func current(_ cursor: EventCursor) async throws -> EventCursor {
        guard let current = cursor.continued(in: try await ancestry().forks) else { throw EventStreamError.abandoned }
        return current
    }

    /// Before the oldest event that is kept.
    package func earliest() async throws -> EventCursor { try await cursor(.earliest, isLinearizable: false) }

    /// After everything that has been acknowledged so far.
    package func latest() async throws -> EventCursor { try await cursor(.latest, isLinearizable: true) }

    private func cursor(_ question: GroupQuestion, isLinearizable: Bool) async throws -> EventCursor {
        let deadline = ContinuousClock.now + Self.patience
        var (cursor, open) = (EventCursor(lineage: try await ancestry().forks), Array(visibleStreams))
        while true {
            var failure: EventStreamError?
            for (group, outcome) in await Self.ask(open.map { ($0, question) }, isLinearizable: isLinearizable) {
                switch outcome {
                case .success(let page):
                    cursor[group] = page.position
                    open.removeAll { $0.runner.group == group }
                // The oldest entries were deleted while they were being read.
                case .failure(.expired): failure = .unavailable("the history of group \(group) is being trimmed")
                case .failure(let error): failure = error
                }
            }
            guard let failure else { return cursor }
            guard ContinuousClock.now < deadline, !Task.isCancelled else { throw failure }
            try? await Task.sleep(for: Self.pace * 5)
        }
    }

    /// See `GroupQuestion.lastBatch`. Nil if only a node of the previous release may have the group.
    func lastBatch(of group: GroupID, through time: GroupTime) async throws -> EventPosition? {
        let stream = streams[Int(group.rawValue)]
        guard !stream.isElsewhere || groups.clusterLevel >= 6 else { return nil }
        // Only a quorum can tell that there is no batch of that very time.
        let known = try? await stream.ask(.lastBatch(time), isLinearizable: false).get().position
        guard known?.time != time else { return known }
        return try await stream.ask(.lastBatch(time), isLinearizable: true).get().position
    }

    // MARK: Events

    /// Reads up to `limit` events, and about 4 MiB.
    ///
    /// - Parameter wait: for a selected event. Without it, the batch is linearizable instead.
    /// - Throws: `EventStreamError`.
    package func read(
        after cursor: EventCursor,
        _ selection: EventSelection = EventSelection(),
        limit: Int = 1_000,
        wait: Duration = .zero
    ) async throws -> EventBatch {
        let (deadline, limit) = (ContinuousClock.now + wait, min(max(limit, 1), Self.eventLimit))
        var cursor = cursor
        while true {
            let batch = try await readOnce(
                visibleStreams,
                after: cursor,
                selection,
                limit: limit,
                isLinearizable: wait == .zero
            )
            let left = deadline - ContinuousClock.now
            guard batch.events.isEmpty, left > .zero, !Task.isCancelled else { return batch }
            if batch.isAtEnd || batch.cursor == cursor {
                // Each poll of a remote group costs a request.
                let elsewhere = visibleStreams.count { $0.isElsewhere }
                try? await Task.sleep(for: min(left, Self.pace + .milliseconds(elsewhere)))
            }
            cursor = batch.cursor
        }
    }

    /// Reads one group alone, as far as the node that has it has applied it.
    package func read(_ group: GroupID, after cursor: EventCursor, limit: Int) async throws -> EventBatch {
        let stream = visibleStreams.filter { $0.runner.group == group }
        return try await readOnce(stream[...], after: cursor, EventSelection(), limit: limit, isLinearizable: false)
    }

    func readOnce(
        _ wanted: ArraySlice<PlacedStream>,
        after cursor: EventCursor,
        _ selection: EventSelection,
        limit: Int,
        isLinearizable: Bool
    ) async throws -> EventBatch {
        guard let ancestry = streams[0].ancestry else {
            return EventBatch(cursor: cursor, isAtEnd: false, unavailableGroups: wanted.map(\.runner.group))
        }
        guard let cursor = cursor.continued(in: ancestry.forks) else { throw EventStreamError.abandoned }
        var batch = EventBatch(cursor: cursor)
        let open = wanted.filter { isLinearizable || !$0.isKnownToEnd(at: cursor[$0.runner.group]) }
        guard !open.isEmpty else { return batch }
        // Group 0 rarely has anything, so it takes no share from the others.
        let sharers = max(1, open.count { $0.runner.group != .cluster })
        let questions = open.map { stream in
            let request = PageRequest(
                after: cursor[stream.runner.group],
                selection: selection,
                limit: max((limit + sharers - 1) / sharers, min(limit, 256)),
                byteLimit: max(Self.byteLimit / sharers, 64 << 10)
            )
            return (stream, GroupQuestion.page(request))
        }
        var pages: [(group: GroupID, page: GroupPage)] = []
        for (group, outcome) in await Self.ask(questions, isLinearizable: isLinearizable) {
            switch outcome {
            case .success(let page): pages.append((group, page))
            case .failure(.unavailable):
                batch.unavailableGroups.append(group)
                batch.isAtEnd = false
            case .failure(let error): throw error
            }
        }
        let reached = pages.first { $0.group == .cluster }?.page.position ?? cursor[.cluster]
        if wanted.count > 1, !ancestry.isAnnounced(at: reached) {
            pages.removeAll { $0.group != .cluster }
            batch.isAtEnd = false
        }
        Self.merge(pages, into: &batch, limit: limit, ancestry)
        if !ancestry.forks.isEmpty { for place in batch.events.indices { ancestry.adopt(&batch.events[place]) } }
        return batch
    }

    /// Takes the oldest events first, so that no group can keep another from being read.
    private static func merge(
        _ pages: [(group: GroupID, page: GroupPage)],
        into batch: inout EventBatch,
        limit: Int,
        _ ancestry: Ancestry
    ) {
        var taken = pages.map { _ in 0 }
        var open = pages.indices.filter { !pages[$0].page.events.isEmpty }
        var bytes = 0
        func rank(_ place: Int) -> (Int, GroupTime) { ancestry.rank(of: pages[place].page.events[taken[place]]) }
        while batch.events.count < limit, bytes < byteLimit, let next = open.min(by: { rank($0) < rank($1) }) {
            let event = pages[next].page.events[taken[next]]
            batch.events.append(event)
            bytes += event.byteCount
            taken[next] += 1
            if taken[next] == pages[next].page.events.count { open.removeAll { $0 == next } }
        }
        for ((group, page), count) in zip(pages, taken) {
            if count == page.events.count {
                batch.cursor[group] = page.position
            } else if count > 0 {
                batch.cursor[group] = page.events[count - 1].position
            }
            if count < page.events.count || !page.isAtEnd { batch.isAtEnd = false }
        }
    }

    /// - Returns: the answers, by group.
    private static func ask(
        _ questions: [(PlacedStream, GroupQuestion)],
        isLinearizable: Bool
    ) async -> [(GroupID, Result<GroupPage, EventStreamError>)] {
        await withTaskGroup(of: (GroupID, Result<GroupPage, EventStreamError>).self) { tasks in
            var answers: [(GroupID, Result<GroupPage, EventStreamError>)] = []
            for (place, (stream, question)) in questions.enumerated() {
                if place >= groupsAtOnce, let answer = await tasks.next() { answers.append(answer) }
                tasks.addTask { (stream.runner.group, await stream.ask(question, isLinearizable: isLinearizable)) }
            }
            for await answer in tasks { answers.append(answer) }
            return answers.sorted { $0.0 < $1.0 }
        }
    }

    // MARK: In the node

    package func register(in services: inout Services) { services[EventReader.self] = self }

    package func connect(to services: Services) { histories.withLock { $0 = services[HistoryService.self] } }

    package func observer(of group: GroupID) -> (any StateObserver)? { streams[Int(group.rawValue)].makeObserver() }

    package var peerHandlers: [PeerHandler] {
        [
            PeerHandler(EventsRequest.self) { [streams] request, _ in
                let place = Int(request.group.rawValue)
                guard streams.indices.contains(place) else { throw PeerHandler.Refusal() }
                return await streams[place].askHere(request.question, isLinearizable: request.isLinearizable)
            }
        ]
    }
}
