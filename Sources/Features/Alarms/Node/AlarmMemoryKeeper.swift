import Alarms
import Basics
import EventStream
import Node
import Records
import StateMachine
import Synchronization
import System

/// Keeps the monitor's `AlarmMemory` in the data folder, and gives it the news of a takeover. It has a thread of its
/// own, because the monitor's must not wait for a disk.
final class AlarmMemoryKeeper: Sendable {
    /// A takeover does not set this file aside.
    static let fileName = "alarm-memory"
    /// In milliseconds. An older takeover was made by a release that announced none.
    private static let newsLifetime: Int64 = 86_400_000

    private let base: NodeContext
    private let runner: HealthRunner
    private let sensors: HealthSensors
    private let epoch: Int64
    /// What the last process has left.
    private let earlier: AlarmMemory
    private let signal = StopSignal()

    init(_ base: NodeContext, _ runner: HealthRunner, _ sensors: HealthSensors) {
        let epoch = base.link?.epoch ?? 0
        var earlier = AlarmMemory()
        do {
            if let saved = try Self.read("\(base.folder.path)/\(Self.fileName)") {
                earlier = saved.epoch == epoch ? saved.memory : saved.memory.afterTakeover
            }
        } catch {
            base.logger.warning("cannot read which alarms were sent before", metadata: ["error": "\(error)"])
        }
        runner.monitor.withLock { [earlier] in $0.resume(with: earlier) }
        self.base = base
        self.runner = runner
        self.sensors = sensors
        self.epoch = epoch
        self.earlier = earlier
    }

    static func read(_ path: String) throws -> (epoch: Int64, memory: AlarmMemory)? {
        try DataFolder.readFile(path, limit: 16 << 20).map { bytes in
            var reader = ByteReader(bytes)
            return (try reader.int64(), try AlarmMemory(from: &reader))
        }
    }

    func start() { startThread("alarm-memory") { [self] in run() } }

    func stop() { signal.stop() }

    private func run() {
        var saved = earlier
        var unreported = SetAsideData(unreportedOn: base)
        var (isSubmitted, isFailing) = (false, false)
        let lastTry = ContinuousClock.now + .seconds(60)
        while signal.rest(seconds: 0.5) {
            if let data = unreported, !isSubmitted, let news = news(of: data, mayRetry: .now < lastTry) {
                runner.monitor.withLock { $0.submit(news) }
                isSubmitted = true
            }
            var memory = runner.monitor.withLock { $0.memory }
            // Only a takeover can lose them.
            if base.link == nil { memory.notified = [] }
            do {
                if memory != saved, !signal.isStopping { try save(memory) }
                saved = memory
                if isSubmitted { try unreported.take()?.markAsReported() }
                isFailing = false
            } catch {
                if !isFailing {
                    base.logger.warning("cannot save which alarms were sent", metadata: ["error": "\(error)"])
                }
                isFailing = true
            }
        }
    }

    private func save(_ memory: AlarmMemory) throws {
        var writer = ByteWriter()
        writer.write(epoch)
        memory.write(to: &writer)
        try DataFolder.writeDurably(writer.bytes, to: Self.fileName, in: base.folder.path)
    }

    /// Nil until the node has the state of group 0, and has read the log that it has set aside.
    private func news(of data: SetAsideData, mayRetry: Bool) -> [AlarmRecord]? {
        let (members, now) = (sensors.facts.members, GroupTime(by: runner.now))
        guard !members.isEmpty else { return nil }
        if data.hasTakenOver {
            guard now.rawValue - epoch < Self.newsLifetime else { return [] }
            return TakeoverNews.announcement(by: base.node, among: members, earlier: earlier.unsubmitted, at: now)
        }
        let takeovers = runner.restores.withLock { $0 }.filter {
            $0.previousClusterID == base.folder.identity.clusterID
        }
        guard var work = LostWork(takeovers: takeovers, afterEpoch: data.epoch) else { return nil }
        var text: String?
        do {
            let firstIndexes = try data.readLog(from: { [work] in work.firstIndex(of: $0) }) { group, events in
                try work.count(events, of: group)
            }
            text = work.summary(firstIndexes: firstIndexes)
        } catch {
            // A command that inspects this log locks it meanwhile.
            if mayRetry { return nil }
            base.logger.error("cannot count the work that was set aside", metadata: ["error": "\(error)"])
            text = "an unknown amount, because its log cannot be read"
        }
        return text.map { [TakeoverNews.workSetAside($0, by: base.node, in: data.path, at: now)] } ?? []
    }
}
