import Basics
import ProcessEngine
import Records
import Simulation
import StateStore

/// Messages between groups: instances in any group wait on a few correlation keys, and some are cancelled while a
/// message is in flight to them. A long-lived message is published for every waiter, so a lost or stuck one keeps the
/// run from settling.
final class SimulatedMessages {
    private struct Acknowledged {
        var number: Int
        var key: Key
        var correlationKey: String
        var mayExpire: Bool
        /// How many had been acknowledged when it was first sent; those are definitely older.
        var olderCount: Int
    }

    private static let keys = 4
    private static let waiters = 16
    /// Every message sets this variable to its own number, which shows who has taken it.
    private static let variable = "mail"

    private unowned let world: NodeWorld
    private var lastNumber = 0
    private var acknowledged: [Acknowledged] = []
    /// The instance that received each message, by its number.
    private var takers: [String: Key] = [:]

    init(_ world: NodeWorld) { self.world = world }

    func someKey() -> String { "k\(self.world.random.next(below: Self.keys))" }

    /// Schedules all client actions within this many milliseconds.
    func begin(within time: Int) {
        guard self.world.options.instanceGroups > 1 else { return }
        for number in 0..<Self.waiters {
            let key = self.someKey()
            self.world.plan(after: self.world.draw(0...time)) { [unowned self] in self.wait(for: key, number: number) }
            self.world.plan(after: self.world.draw(0...time)) { [unowned self] in self.publish(key, mayExpire: false) }
            guard number % 2 == 0 else { continue }
            self.world.plan(after: self.world.draw(0...time)) { [unowned self] in self.publish(key, mayExpire: true) }
        }
    }

    /// Without a business id, which would put the instance into the group of its slot.
    private func wait(for key: String, number: Int) {
        let command = Command.createInstance(
            .init(
                definition: .processID(SimulatedModels.message.rawValue, version: nil),
                variables: .one("key", "\"\(key)\"")
            )
        )
        let cancelSome = { [unowned self] (outcome: CallOutcome) in
            guard number % 3 == 0, case .answered(let answer) = outcome,
                let instance = answer.createdInstance?.processInstanceKey
            else { return }
            self.world.plan(after: self.world.draw(0...1_000)) { [unowned self] in
                self.world.clients.insist(.cancelInstance(instance), key: "leave-\(number)") { _ in }
            }
        }
        if number % 2 == 0 {
            self.world.clients.once(command, cancelSome)
        } else {
            self.world.clients.insist(command, key: "wait-\(number)", cancelSome)
        }
    }

    private func publish(_ correlationKey: String, mayExpire: Bool) {
        self.lastNumber += 1
        let (number, olderCount) = (self.lastNumber, self.acknowledged.count)
        let command = Command.publishMessage(
            .init(
                name: "go",
                correlationKey: correlationKey,
                timeToLiveMilliseconds: mayExpire ? Int64(self.world.draw(0...2) * 1_000) : 600_000,
                variables: .one(Self.variable, "\(number)")
            )
        )
        self.world.clients.insist(command, key: "mail-\(number)", patience: 1_000) { [unowned self] outcome in
            guard case .answered(.made(let key, _)) = outcome else {
                return self.world.violation("publishing message \(number) came to \(outcome)")
            }
            self.acknowledged.append(
                Acknowledged(
                    number: number,
                    key: key,
                    correlationKey: correlationKey,
                    mayExpire: mayExpire,
                    olderCount: olderCount
                )
            )
        }
    }

    /// Checks a committed event of any group.
    func note(_ event: Event) {
        if let row = event.as(MessageSent.self)?.row, !row.isHeld, row.messageKey != Key(0) {
            self.world.count(.remoteMessage)
        }
        guard let row = event.as(VariableCreated.self)?.row, row.name == Self.variable else { return }
        let number = String(decoding: row.value, as: UTF8.self)
        guard let other = self.takers.updateValue(row.processInstanceKey, forKey: number) else { return }
        self.world.violation("a message is correlated once: \(number) to \(other) and \(row.processInstanceKey)")
    }

    private func checkOvertakesNone(_ taken: Acknowledged) {
        for older in self.acknowledged.prefix(taken.olderCount)
        where older.correlationKey == taken.correlationKey && !older.mayExpire {
            guard self.takers["\(older.number)"] == nil else { continue }
            self.world.violation("messages of a key are taken in order: \(taken.number) was, but not \(older.number)")
        }
    }

    /// Every acknowledged message is correlated exactly once, or is in exactly one buffer, or has expired.
    func checkAtTheEnd() {
        var rows: [MessageRecord] = []
        for checker in self.world.instanceCheckers {
            guard let leader = self.world.newestLeader(of: checker.group) else { continue }
            self.world.attempt(on: leader.host) { rows += try leader.state.rows(MessageRecord.self).scan(limit: .max) }
        }
        for message in self.acknowledged {
            // A correlated message stays in its buffer for other processes.
            let copies = rows.filter { ($0.publishedKey ?? $0.key) == message.key }
            let kept = copies.filter(\.correlatedProcessIDs.isEmpty).count
            let taken = self.takers["\(message.number)"] == nil ? 0 : 1
            if taken + kept > 1 || (taken + kept == 0 && !message.mayExpire) {
                self.world.violation(
                    "a message is correlated once or is in one buffer: \(message.number) (\(message.key)) was taken "
                        + "\(taken) times and is kept \(kept) times"
                )
            }
            if taken > 0 { self.checkOvertakesNone(message) }
            let owner = self.world.slots.owner(of: message.correlationKey)
            if copies.count > 1 || copies.contains(where: { $0.key.group != owner }) {
                self.world.violation("a message is kept by its slot in \(owner): it is there as \(copies.map(\.key))")
            }
        }
    }
}
