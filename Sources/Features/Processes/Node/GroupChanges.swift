import Basics
import Gateway
import Node
import ProcessEngine
import RaftCore
import Records
import ReplicaCore
import Synchronization
import System

/// A group's latest changes, read once for all listeners: from this node's log, or from a node that has the group. It
/// starts at the first poll, and discards everything soon after the last.
actor GroupChanges {
    private static let pace = Duration.milliseconds(100)
    private static let patience = Duration.seconds(10)
    private static let keptRounds = 600
    private static let keptInstances = 100_000
    /// How many entries a listener may be behind what is kept, or ahead of this node.
    private static let reach: UInt64 = 4_096

    private let runner: GroupRunner
    private let base: NodeContext
    private var rounds: [ChangeRound] = []
    /// The last entry that was read; nil while that is not known.
    private var position: LogIndex?
    /// Nil while there are no listeners.
    private var askedAt: ContinuousClock.Instant?
    /// The earliest time at which a listener that is behind the buffer may be served; nil while one is being served.
    private var nextCatchUp: ContinuousClock.Instant? = .now

    init(_ runner: GroupRunner, _ base: NodeContext) {
        self.runner = runner
        self.base = base
    }

    /// See `ChangeGateway`.
    func changes(after: LogIndex?) async -> [ChangeRound] {
        if askedAt == nil {
            position = runner.isElsewhere ? nil : applied
            Task { await follow() }
        }
        askedAt = .now
        guard let position else { return [] }
        let begin = rounds.first?.after ?? position
        guard let after, after.rawValue <= position.rawValue + Self.reach,
            after.rawValue + Self.reach >= begin.rawValue
        else { return [ChangeRound(group: runner.group, after: position, through: position, isComplete: false)] }
        guard after < begin else {
            return Array(rounds[(rounds.lastIndex { $0.through <= after }.map { $0 + 1 } ?? 0)...])
        }
        // One at a time, with pauses, so that any number of reconnecting listeners keep one thread busy at most a
        // quarter of the time.
        let now = ContinuousClock.now
        guard let due = nextCatchUp, due <= now else { return [] }
        nextCatchUp = nil
        defer { nextCatchUp = now + (ContinuousClock.now - now) * 4 }
        if runner.isElsewhere { return await askAnother(after: after) }
        return [await ChangeReader(runner, base).round(after: after, through: begin)]
    }

    private var applied: LogIndex { runner.view.withLock { min($0.appliedIndex, $0.commitIndex) } }

    private func follow() async {
        let reader = ChangeReader(runner, base)
        await waitUntil(pause: Self.pace) {
            guard let asked = askedAt, ContinuousClock.now - asked < Self.patience else {
                (rounds, position, askedAt) = ([], nil, nil)
                return true
            }
            let end = applied
            if runner.isElsewhere {
                for round in await askAnother(after: position) { keep(round) }
            } else if let position {
                if position < end { keep(await reader.round(after: position, through: end)) }
            } else {
                position = end
            }
            return false
        }
    }

    private func keep(_ round: ChangeRound) {
        var round = round
        if let position {
            guard round.through > position else { return }
            round.after = position
            rounds.append(round)
        }
        position = round.through
        var instances = rounds.reduce(0) { $0 + $1.instanceCount }
        while rounds.count > 1, rounds.count > Self.keptRounds || instances > Self.keptInstances {
            instances -= rounds.removeFirst().instanceCount
        }
    }

    private func askAnother(after: LogIndex?) async -> [ChangeRound] {
        let request = ChangesRequest(group: runner.group, after: after)
        for node in base.peers(having: runner) {
            if let rounds = try? await base.link?.ask(request, of: node, timeout: .seconds(1)) { return rounds }
        }
        return []
    }
}

extension ChangeRound {
    fileprivate var instanceCount: Int { processes.values.reduce(0) { $0 + $1.instances.count } }

    func write(to writer: inout ByteWriter) {
        writer.write(group)
        writer.write(after)
        writer.write(through)
        writer.write(isComplete)
        writer.write(UInt64(processes.count))
        for (name, changes) in processes {
            writer.write(name.tenantID)
            writer.write(name.processID)
            writer.write(changes.hasOtherVersions)
            writer.write(UInt64(changes.instances.count))
            for (key, kinds) in changes.instances {
                writer.write(key)
                writer.write(kinds.rawValue)
            }
        }
    }

    /// - Throws: `DecodingFailure`.
    init(from reader: inout ByteReader) throws {
        self.init(
            group: try reader.group(),
            after: try reader.logIndex(),
            through: try reader.logIndex(),
            isComplete: try reader.bool()
        )
        for _ in 0..<(try reader.count()) {
            let name = ProcessName(tenantID: try reader.string(), processID: try reader.string())
            var changes = ProcessChanges()
            changes.hasOtherVersions = try reader.bool()
            let instances = try reader.list { (try $0.key(), ChangeKinds(rawValue: try $0.unsigned())) }
            changes.add(Dictionary(instances) { $1 })
            processes[name] = changes
        }
    }
}
