import Basics
import RaftCore
import RaftLog
import ReplicaCore

/// One thread's work for its groups. A round steps all ready groups, sends their messages together, and then writes
/// their log entries with one sync.
final class GroupRounds {
    /// Steps of one group in a round: enough to apply, answer and execute, and to get to its write.
    private static let stepLimit = 4
    /// A long round flushes its messages and writes after this many milliseconds.
    private static let gatherMilliseconds: Int64 = 10

    private let log: any DurableLog
    private let clock: NodeClock
    private let transmit: ([RaftMessage]) -> Void
    private var loops: [GroupID: GroupLoop] = [:]
    private var schedule = GroupSchedule()
    /// Whether the round has several groups. A single group's messages are sent at once.
    private var isShared = false
    private var messages: [RaftMessage] = []
    private var writes: [(loop: GroupLoop, write: LogWrite)] = []
    private var slow: [GroupLoop] = []
    /// The milliseconds that the last round took, without its syncs: more load does not make those longer.
    private(set) var worked: Int64 = 0

    init(log: any DurableLog, clock: NodeClock, send: @escaping ([RaftMessage]) -> Void) {
        self.log = log
        self.clock = clock
        transmit = send
    }

    /// When the next round is due without new input.
    var wakeTime: WallTime { schedule.wakeTime }

    func has(_ group: GroupID) -> Bool { loops[group] != nil }
    func wake(_ group: GroupID) { schedule.wake(group) }

    func add(_ loop: GroupLoop) {
        loops[loop.group] = loop
        schedule.wake(loop.group)
    }

    func remove(_ group: GroupID) {
        loops[group] = nil
        schedule.remove(group)
    }

    /// Runs one round.
    ///
    /// - Returns: the groups that were removed, so that other threads can finish their slow steps.
    func run() -> [GroupLoop] {
        let start = clock.now
        var begin = start
        worked = 0
        defer { worked += clock.now - start }
        let due = schedule.takeDue(now: begin)
        isShared = due.count > 1
        for group in due {
            guard let loop = loops[group] else { continue }
            follow(advance(loop), of: loop)
            guard isShared, clock.now - begin >= Self.gatherMilliseconds else { continue }
            flush()
            begin = clock.now
        }
        flush()
        return exchange(&slow, with: [])
    }

    private func advance(_ loop: GroupLoop) -> GroupLoop.Progress {
        let end = clock.now + Self.gatherMilliseconds
        for _ in 0..<Self.stepLimit {
            let progress = loop.step(send: send)
            guard case .continues = progress, clock.now < end else { return progress }
        }
        return .continues
    }

    private func follow(_ progress: GroupLoop.Progress, of loop: GroupLoop) {
        switch progress {
        case .continues: schedule.wake(loop.group)
        case .idle(let time): schedule.rest(loop.group, until: time)
        case .writes(let write): writes.append((loop, write))
        case .takesLong:
            remove(loop.group)
            slow.append(loop)
        case .failed: break
        }
    }

    private func send(_ more: [RaftMessage]) {
        if isShared { messages += more } else { transmit(more) }
    }

    /// Sends messages first, so that followers write a leader's entries in parallel with it.
    private func flush() {
        while true {
            if !messages.isEmpty { transmit(exchange(&messages, with: [])) }
            guard !writes.isEmpty else { return }
            let written = exchange(&writes, with: [])
            let begin = clock.now
            let failures = Self.append(written.map { $0.write }) { try log.append($0) }
            worked -= clock.now - begin
            for (part, failure) in zip(written, failures) {
                follow(part.loop.wrote(failure: failure, send: send), of: part.loop)
            }
        }
    }

    /// Appends all writes atomically. If that fails, retries each alone, so that a write that is invalid or too large
    /// for the remaining space does not fail the others.
    ///
    /// - Returns: each write's error, or nil.
    static func append(_ writes: [LogWrite], by perform: ([LogWrite]) throws -> Void) -> [(any Error)?] {
        func attempt(_ writes: [LogWrite]) -> (any Error)? {
            do {
                try perform(writes)
                return nil
            } catch {
                return error
            }
        }
        let failure = attempt(writes)
        guard failure != nil, writes.count > 1 else { return Array(repeating: failure, count: writes.count) }
        var failures: [(any Error)?] = []
        for write in writes { failures.append(attempt([write])) }
        return failures
    }
}
