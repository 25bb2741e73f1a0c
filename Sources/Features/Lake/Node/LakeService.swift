import Alarms
import AlarmsFeature
import Basics
import EventStream
import EventsFeature
import FileStores
import Gateway
import HTTPAPI
import JSON
import LakeTables
import Node
import ProcessKit
import StateStore
import Synchronization
import System

/// Runs the lake's writer while this node leads group 0, forwards orders to it, and raises the lake's alarm.
final class LakeService: NodeService {
    /// The writer's status, for the rest of the node.
    struct Progress {
        /// The position after the committed events; nil until the lake has been opened.
        var cursor: EventCursor?
        var committedAt: Int64?
        var tables: [LakeTableSize] = []
        var gaps: [JSONValue] = []
        /// The day that is being compared with the history.
        var verifying: String?
        var failure: String?
        /// When this node became the writer.
        var since: Int64
        /// How far the lake has events that a revert has lost, and whether an operator has given those up.
        var revert: (until: GroupTime, isChosen: Bool)?
    }

    /// Beyond `--lake-every`, in milliseconds.
    private static let lagLimit: Int64 = 300_000

    let node: NodeContext
    let settings: LakeSettings
    let marker: LakeMarker
    /// Nil while another node is the writer.
    let progress = Mutex<Progress?>(nil)
    let orders = Mutex(OrderQueue())
    private let leads = Atomic(false)
    private let lag = Mutex<Int64?>(nil)
    private let histories = Mutex<HistoryService?>(nil)
    private let neighbours = Mutex<(reader: EventReader?, health: (any HealthGateway)?)>((nil, nil))

    init(_ node: NodeContext, _ settings: LakeSettings) {
        (self.node, self.settings) = (node, settings)
        marker = LakeMarker(path: node.folder.path + "/lake-location", location: settings.location)
    }

    var isLeading: Bool { leads.load(ordering: .relaxed) }

    func register(in services: inout Services) {
        neighbours.withLock { [services] in $0 = (services[EventReader.self], services[(any HealthGateway).self]) }
        services[LakeService.self] = self
        services[LakeEraser.self] = LakeEraser(service: self)
        services[LakeReader.self] = LakeReader(settings.store)
    }

    func connect(to services: Services) {
        histories.withLock { $0 = services[HistoryService.self] }
        services[HistoryService.self]?.add("lake") { [weak self] in try await self?.abandonOtherHistory() ?? [] }
    }

    func observer(of group: GroupID) -> (any StateObserver)? { group == .cluster ? Observer(self) : nil }

    private final class Observer: StateObserver {
        private let owner: LakeService

        init(_ owner: LakeService) { self.owner = owner }

        deinit { owner.leads.store(false, ordering: .relaxed) }

        func observe(_ replica: ObservedReplica) { owner.leads.store(replica.ledTerm != nil, ordering: .relaxed) }
    }

    func run() async {
        // A disk that hangs stops the writer, but not the alarm.
        async let watching: Void = watch()
        await every(.milliseconds(100)) {
            guard isLeading, let reader = neighbours.withLock({ $0.reader }) else { return }
            progress.withLock { $0 = Progress(since: settings.now) }
            var pump = LakePump(self, reader)
            await pump.run()
            progress.withLock { $0 = nil }
            for pending in orders.withLock({ $0.takeAll() }) {
                pending.finish(.failed("Another node is becoming the writer. Try again"))
            }
        }
        await watching
    }

    /// Rows that wait for their commit would be lost with a restart once their events are gone.
    func prepareForExpiry() async {
        var failures = 0
        await waitUntil(pause: .milliseconds(500)) {
            if case .done = await perform(LakeOrder(.flush)) { return true }
            // Without a writer it keeps waiting, since one may be elected any moment.
            if case .done = await perform(LakeOrder(.status)) { failures += 1 }
            return failures == 3
        }
    }

    /// The lake is an archive, and gets the values of deleted instances. One that is stuck must not keep them forever.
    func prepare(for deletions: [Deletion]) async {
        await withTaskGroup(of: Void.self) { race in
            race.addTask { try? await Task.sleep(for: .seconds(30)) }
            race.addTask { await self.prepareForExpiry() }
            await race.next()
            race.cancelAll()
        }
    }

    // MARK: Reverts

    /// - Parameter moment: the time of the lake's last event that the cluster lacks; nil if there is none.
    /// - Returns: whether an operator has given up that history.
    @discardableResult
    func noteRevert(losing moment: GroupTime?) -> Bool {
        let known = progress.withLock { progress in
            let known = progress?.revert
            if known?.until != moment { progress?.revert = moment.map { ($0, false) } }
            return known
        }
        if let moment, known?.until != moment { histories.withLock { $0 }?.noteRevert(losing: moment) }
        return known?.until == moment && known?.isChosen == true
    }

    func otherHistoryText(until: GroupTime) -> String {
        "The lake has events until \(DateTime.text(until.rawValue)) that this server lacks, as after a revert, so it "
            + "is not written. To go on without them, run 'thalweg backup keep-history'. To get that work back, "
            + "restore a backup that reaches so far, and run 'thalweg lake resume'"
    }

    private func abandonOtherHistory() async throws -> [String] {
        guard progress.withLock({ $0?.revert }) != nil else { return [] }
        progress.withLock { $0?.revert?.isChosen = true }
        if case .failed(let reason) = await perform(LakeOrder(.flush)) { throw StoreFailure(reason) }
        return [settings.location]
    }

    // MARK: Orders

    /// Sends an order to the writer, on whichever node it runs.
    func perform(_ order: LakeOrder) async -> LakeAnswer {
        // Long enough for an election.
        let deadline = ContinuousClock.now + .seconds(5)
        repeat {
            if let answer = await performHere(order) { return answer }
            guard let leader = node.groups.cluster.view.withLock({ $0.leader }), leader != node.node else { continue }
            let timeout = order.patience + .seconds(1)
            if let answer = try? await node.link?.ask(order, of: leader, timeout: timeout) { return answer }
        } while await Self.pause(.milliseconds(200), before: deadline)
        return .failed(
            "No node is writing the lake. Check that the cluster has a leader, and that all nodes have --lake"
        )
    }

    /// Nil if this node is not the writer.
    private func performHere(_ order: LakeOrder) async -> LakeAnswer? {
        guard isLeading, let known = progress.withLock({ $0 }) else { return nil }
        guard order.action != .status else { return .done(await status(known).json) }
        let deadline = ContinuousClock.now + order.patience
        guard let pending = orders.withLock({ $0.add(order) }) else {
            return .failed("Too many requests wait for the lake. Run 'thalweg lake status'")
        }
        while await Self.pause(.milliseconds(10), before: deadline) {
            if let answer = pending.answer.withLock({ $0 }) { return answer }
        }
        return .failed("The lake has not finished yet, and goes on. Run 'thalweg lake status'")
    }

    /// - Returns: whether to keep waiting.
    static func pause(_ duration: Duration, before deadline: ContinuousClock.Instant) async -> Bool {
        (try? await Task.sleep(for: duration)) != nil && .now < deadline
    }

    var peerHandlers: [PeerHandler] { [PeerHandler(LakeOrder.self) { [self] order, _ in await performHere(order) }] }

    // MARK: Status

    /// The age of the oldest event that the tables lack. If that is unknown, the time without a commit.
    private func lag(_ known: Progress) async -> Int64 {
        var oldest = known.committedAt ?? known.since
        if let cursor = known.cursor, let reader = neighbours.withLock({ $0.reader }),
            let batch = try? await reader.read(after: cursor, limit: 1, wait: .milliseconds(1))
        {
            if batch.events.isEmpty, batch.isAtEnd { return 0 }
            oldest = batch.events.first?.time.rawValue ?? oldest
        }
        return max(0, settings.now - oldest)
    }

    private func status(_ known: Progress) async -> LakeStatus {
        LakeStatus(
            location: settings.location,
            writer: Int64(clamping: node.node.rawValue),
            lagMilliseconds: await lag(known),
            failure: known.failure,
            committedAt: known.committedAt.map { DateTime.text($0) },
            tables: known.tables,
            gaps: known.gaps,
            verifying: known.verifying
        )
    }

    private func watch() async {
        let (queue, limit) = (BlockingQueue(), settings.every.components.seconds * 1_000 + Self.lagLimit)
        var isMarked = false
        await every(.seconds(isMarked && !isLeading ? 5 : 1), sleepsFirst: true) {
            var (trouble, ownLag) = (String?.none, Int64?.none)
            switch await perform(LakeOrder(.status)) {
            case .failed(let reason): trouble = reason
            case .done(let answer):
                let status = LakeStatus(json: answer)
                if !isMarked, status.committedAt != nil {
                    isMarked = (try? await queue.run { [marker] in try marker.set() }) != nil
                }
                guard isLeading else { break }
                let lag = status.lagMilliseconds
                ownLag = lag
                trouble = status.failure ?? (lag > limit ? "An event has waited for \(lag / 1_000) s" : nil)
            }
            lag.withLock { [ownLag] in $0 = ownLag }
            // The hold has an alarm of its own.
            if node.hold.isHeld { trouble = nil }
            let revert = node.hold.isHeld ? nil : progress.withLock { $0?.revert }
            let finding =
                revert.map {
                    AlarmKind.otherHistory.finding(.critical, "lake", otherHistoryText(until: $0.until) + ".")
                }
                ?? trouble.map {
                    AlarmKind.lakeStalled.finding(.warning, "lake", "The lake is stalled or damaged. \($0).")
                }
            neighbours.withLock { $0.health }?.report(finding, by: "lake")
        }
    }

    var metricsText: String {
        guard let lag = lag.withLock({ $0 }) else { return "" }
        let help = "Age of the oldest event that the lake lacks."
        return NodeMetrics.gauge("thalweg_lake_lag_seconds", help: help, [("", "\(Double(lag) / 1_000)")])
    }
}

/// A file in the data folder that says that the lake exists, so that an empty mount point is not taken for a new one.
struct LakeMarker: Sendable {
    let path: String
    let location: String

    var isSet: Bool { Files.text(path) == location }

    func set() throws { if !isSet { try Files.write(location.utf8, to: path) } }
}
